//! The front page's ladder: one sale under each version of the lock, with something going wrong.

use locklab_core::checker::{Ending, Property, Report, check};
use locklab_core::choices::Choices;
use locklab_core::i18n::Text;
use locklab_core::scenario::{LockSetup, Scenario, set};
use locklab_core::time::{Rounded, Span};
use locklab_core::view::{Ladder, LadderRow, ResultMark};
use locklab_core::{locks, simulator, tr};

use super::mishap::Mishap;
use super::rung::{Grade, Rung};
use super::{RunSource, State, View};

const NAME: &str = "shop";

const SHOP: &str = r#"title = "The last item"
time_limit = "60s"

[lock]
kind  = "token-lua"
ttl   = "10s"
retry = "500ms"

[resource]
kind    = "stock"
initial = 1
"#;

/// The TTL in [`SHOP`].
const TTL: Span = Span::from_secs(10);

/// What the ladder shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Showcase {
    /// What goes wrong.
    pub mishap: Mishap,
    /// For how long, from 1 to [`Showcase::MAX_SECONDS`], or `None` for a crash.
    pub seconds: Option<u64>,
}

impl Showcase {
    /// The longest mishap.
    pub const MAX_SECONDS: u64 = 20;

    /// Returns a mishap at a length that does harm.
    pub fn new(mishap: Mishap) -> Showcase {
        let seconds = match mishap {
            Mishap::Crash | Mishap::CrashBetween => None,
            Mishap::LateRelease => Some(9),
            Mishap::SlowWork => Some(15),
            Mishap::Pause => Some(13),
            Mishap::Failover => Some(3),
        };
        Showcase { mishap, seconds }
    }

    /// Returns the route of the front page with this ladder. Adding `/LOCK` gives that of a row's timeline.
    pub fn route(self) -> String {
        format!("compare/{}/{}", Mishap::ALL[self.mishap as usize].1, self.seconds.unwrap_or(0))
    }

    /// Describes the situation, in Markdown.
    pub fn story(self) -> Text {
        let time = Span::from_secs(self.seconds.unwrap_or(0));
        match self.mishap {
            Mishap::Crash => tr!("**A** crashes while selling the last item. **B** wants it too."),
            Mishap::CrashBetween => tr!("**A** crashes after its first command. **B** wants the last item."),
            Mishap::LateRelease => {
                tr!("**A** sells one of two items, and unlocks {time} late. **B** and **C** want one.", time)
            }
            Mishap::SlowWork => tr!("**A** needs {time} to sell the last item. **B** wants it too.", time),
            Mishap::Pause => tr!("**A** freezes for {time} while selling the last item. **B** wants it too.", time),
            Mishap::Failover => tr!("Redis dies during **A**'s sale. Its replica is {time} behind.", time),
        }
    }

    /// Says what repairs the mishap or, if no lock in `ladder` fails, says so. In Markdown.
    pub fn conclusion(self, ladder: &Ladder) -> Text {
        if ladder.rows.iter().any(|row| row.mark != ResultMark::Passed) {
            self.mishap.repair()
        } else {
            tr!("At this length, no version sells too much. Move the slider to find one that breaks them.")
        }
    }

    /// Grades a row of this ladder.
    pub fn grade(self, row: &LadderRow) -> Grade {
        // To wait for a holder that is really working is what a lock is for.
        let is_held_up = row.longest_wait > TTL && self.mishap != Mishap::SlowWork;
        match row.mark {
            _ if row.is_harmed => Grade::Fails,
            ResultMark::Failed | ResultMark::Risky | ResultMark::Unknown => Grade::Lucky,
            ResultMark::Passed if is_held_up => Grade::Outage,
            ResultMark::Passed => Grade::Survives,
        }
    }

    /// Runs every row. These runs are so short that they need no worker.
    pub fn ladder(self) -> Ladder {
        let row = |Rung { lock: name, .. }| {
            let scenario = self.scenario(name);
            let lock = scenario.lock.spec().expect("a built-in lock");
            let history = simulator::run(&scenario, &lock, Choices::defaults()).expect("every row can run").history;
            let report = check(&history);
            let mut row = LadderRow::new(name.to_owned(), &history, &report);
            row.outcome = outcome(&report, &row, self.grade(&row));
            row
        };
        Ladder { rows: Rung::ALL.map(row).to_vec() }
    }

    fn scenario(self, lock: &str) -> Scenario {
        let lock = locks::lookup(lock).expect("a built-in lock");
        let has_lock = lock.guarantees.exclusion;
        let mut shop = SHOP.to_owned();
        for (name, starts, work) in self.clients() {
            let steps = if has_lock {
                format!("work = '{work}s'")
            } else {
                format!("steps = ['lock', '{work}s', 'atomic', 'unlock']")
            };
            shop += &format!("[[client]]\nname = '{name}'\nstarts = '{starts}'\n{steps}\n");
        }
        let text = self.settings(has_lock).iter().fold(shop, |text, setting| set(&text, setting).expect("a known key"));
        let mut scenario = Scenario::parse(NAME, &text).expect("a valid scenario");
        // No fault is dropped. For Redlock, the Redis that dies in the story is one of its nodes.
        scenario.change_lock(lock, LockSetup::AsStated);
        Scenario { title: tr!("The last item"), ..scenario }
    }

    /// Returns each client's name, start and seconds of work.
    fn clients(self) -> Vec<(&'static str, &'static str, u64)> {
        match self.mishap {
            Mishap::Crash | Mishap::CrashBetween | Mishap::Pause => vec![("A", "0s", 3), ("B", "1s", 3)],
            // A late release harms the next two clients.
            Mishap::LateRelease => vec![("A", "0s", 3), ("B", "1s", 6), ("C", "11s", 3)],
            Mishap::SlowWork => vec![("A", "0s", self.seconds.unwrap_or(0)), ("B", "500ms", 3)],
            Mishap::Failover => vec![("A", "0s", 8), ("B", "3s", 3)],
        }
    }

    /// Returns the changes to the shop. Without a lock, there is no release, and a crash hits the `UPDATE`.
    fn settings(self, has_lock: bool) -> Vec<String> {
        let time = self.seconds.unwrap_or(0);
        let fault = |fields: &str| format!("fault=[{{ {fields} }}]");
        let mut settings = match self.mishap {
            Mishap::Crash if has_lock => vec![fault("crash = 'A', at = '2s'")],
            Mishap::CrashBetween if has_lock => vec![fault("crash = 'A', at = 'A.acquire-executed'")],
            Mishap::Crash | Mishap::CrashBetween => vec![fault("crash = 'A', at = 'A.write-sent'")],
            Mishap::LateRelease if has_lock => vec![
                "initial=2".to_owned(),
                fault(&format!("delay = 'request', at = 'A.before-unlock', by = '{time}s'")),
            ],
            Mishap::LateRelease => vec!["initial=2".to_owned()],
            Mishap::SlowWork => Vec::new(),
            Mishap::Pause => vec![fault(&format!("pause = 'A', at = '2s', for = '{time}s'"))],
            Mishap::Failover => vec![
                "servers.redis=replicated".to_owned(),
                format!("lag={time}s"),
                fault("failover = 'replica-1', at = '2.5s'"),
            ],
        };
        if !has_lock {
            settings.push("stored_in=postgresql".to_owned());
        }
        settings
    }
}

/// Says what happened to the last item.
fn outcome(report: &Report, row: &LadderRow, grade: Grade) -> Text {
    match report.ending() {
        Ending::Corrupted if report.verdict(Property::NoOversell).is_violated() => tr!("Oversold"),
        Ending::Blocked => tr!("Locked for ever"),
        _ if grade == Grade::Outage => tr!("Stalled for {time}", time = Rounded(row.longest_wait)),
        Ending::LockFailed | Ending::IntactByLuck | Ending::GuardedInDoubt => tr!("Not oversold, by luck"),
        Ending::Guarded | Ending::Clean | Ending::Uncontended => tr!("Not oversold"),
        _ => row.outcome.clone(),
    }
}

impl State {
    /// Opens the route `compare/{path}`.
    pub(super) fn navigate_to_compare(mut self, path: &str) -> State {
        let mut parts = path.split('/');
        let name = parts.next();
        if let Some((mishap, ..)) = Mishap::ALL.into_iter().find(|(_, known, _)| Some(*known) == name) {
            let linked = parts.next().and_then(|seconds| seconds.parse().ok());
            let seconds =
                Showcase::new(mishap).seconds.map(|usual| linked.unwrap_or(usual).clamp(1, Showcase::MAX_SECONDS));
            self.showcase = Showcase { mishap, seconds };
        }
        match parts.next().filter(|lock| Rung::ALL.iter().any(|rung| rung.lock == *lock)) {
            Some(lock) => {
                let source = RunSource::from_text(NAME, &self.showcase.scenario(lock).to_toml());
                State { view: View::Run, compared: Vec::new(), ..self }.load(Ok(source))
            }
            None => self.navigate_to_matrix(path == "all"),
        }
    }
}
