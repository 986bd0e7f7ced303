//! Whether a run came out as its scenario expects.

use super::Expectation;
use crate::check::{Property, Report, Verdict, happened};
use crate::history::History;
use crate::i18n::Text;
use crate::tr;

/// What differs between a run and what was expected of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Comparison {
    /// Each difference in one sentence; none: it came out as expected.
    pub differences: Vec<Text>,
}

impl Comparison {
    /// Whether everything came out as expected.
    pub fn as_expected(&self) -> bool {
        self.differences.is_empty()
    }
}

impl Expectation {
    /// Compares a judged run with what was expected. Exactly the expected properties break; *unknown* is never expected.
    pub fn compare(&self, report: &Report, history: &History) -> Comparison {
        let verdicts = report.verdicts.iter().filter_map(|(property, verdict)| self.differs(*property, verdict));
        let happens = self.happens.iter().filter_map(|name| match happened(history, name) {
            Ok(true) => None,
            Ok(false) => {
                Some(tr!("{name} was expected, and did not happen", "预期发生 {name}，但没有发生", name = &**name))
            }
            // A scenario names only what exists; a history from elsewhere may have other clients.
            Err(error) => Some(Text::same(error.to_string())),
        });
        let totals = self.totals.iter().filter_map(|(name, expected)| {
            let found = report.totals.by_name(name).ok()?;
            (found != *expected).then(|| {
                tr!(
                    "{name} was expected to be {expected}, and is {found}",
                    "预期 {name} 为 {expected}，实际为 {found}",
                    name = &**name,
                    expected,
                    found,
                )
            })
        });
        Comparison { differences: verdicts.chain(happens).chain(totals).chain(self.strikes(report)).collect() }
    }

    /// Faults that did nothing, unless the scenario says so: a lock that met no fault has withstood none.
    fn strikes<'a>(&'a self, report: &'a Report) -> impl Iterator<Item = Text> + 'a {
        let was_unstruck = |fault: u32| report.unstruck.iter().any(|unstruck| unstruck.fault == fault);
        let missing = report.unstruck.iter().filter(|unstruck| !self.unstruck.contains(&unstruck.fault)).map(|unstruck| {
            tr!(
                "fault {fault} was expected to strike; where it should do nothing, the scenario says unstruck = [{fault}]",
                "预期故障 {fault} 会发生；如果它本来就不该起作用，场景里要写 unstruck = [{fault}]",
                fault = unstruck.fault
            )
        });
        let surplus = self.unstruck.iter().filter(move |fault| !was_unstruck(**fault)).map(|fault| {
            tr!(
                "fault {fault} was expected to do nothing, and struck",
                "预期故障 {fault} 不起作用，它却发生了",
                fault = *fault
            )
        });
        missing.chain(surplus)
    }

    fn differs(&self, property: Property, verdict: &Verdict) -> Option<Text> {
        let expected = self.broken.contains(&property);
        let (name, found) = (property.called(), verdict.title());
        match verdict {
            Verdict::Broken { .. } if expected => None,
            Verdict::Broken { .. } => {
                Some(tr!("{name} is broken, and was expected to hold", "{name} 被破坏，而预期是成立", name))
            }
            Verdict::Holds | Verdict::NotApplicable if !expected => None,
            Verdict::Holds | Verdict::NotApplicable | Verdict::Unknown if expected => Some(tr!(
                "{name} was expected to break; the verdict is: {found}",
                "预期 {name} 被破坏，判定却是：{found}",
                name,
                found,
            )),
            Verdict::Holds | Verdict::NotApplicable | Verdict::Unknown => {
                Some(tr!("{name} was expected to hold; the verdict is unknown", "预期 {name} 成立，但无法判定", name))
            }
        }
    }
}
