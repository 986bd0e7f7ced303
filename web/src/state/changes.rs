//! What is otherwise in a run than in its scenario: title and question speak of the scenario as it was written.

use locklab_core::explore::class_of;
use locklab_core::i18n::Language::{Chinese, English};
use locklab_core::i18n::Text;
use locklab_core::replay::{Change, ChoicesAddress};
use locklab_core::scenario::{Scenario, library};
use locklab_core::sim::FaultClass;
use locklab_core::tr;

use super::{Piece, Source};
use crate::messages::{fault_class, words};

impl Piece {
    /// What was changed, in a few words; `None`: nothing. `scenario` is what it is now.
    pub(super) fn changes(&self, scenario: &Scenario) -> Option<Text> {
        if self.restored() == *self {
            return None;
        }
        let mut told = self.rewritten(scenario);
        told.extend(self.changes.iter().map(|change| Text::same(change.to_string())));
        if told.is_empty() && matches!(self.choices, Some(ChoicesAddress::Taken(_))) {
            told.push(tr!("the order of what happens at once", "同时发生之事的先后"));
        }
        Some(Change::told(&Text::joined(told)))
    }

    /// How another text differs from the built-in one: in its faults by their number, else just somewhere.
    fn rewritten(&self, scenario: &Scenario) -> Vec<Text> {
        let built_in = library::find(self.source.name());
        let before = built_in.and_then(|before| Scenario::parse(before.name, before.text).ok());
        let (Some(before), Source::Own { .. }) = (before, &self.source) else { return Vec::new() };
        let count = |scenario: &Scenario, class: FaultClass| {
            scenario.faults.iter().filter(|fault| class_of(fault, true) == Some(class)).count()
        };
        let each = FaultClass::ALL.into_iter().map(|(_, class)| (class, count(&before, class), count(scenario, class)));
        let told = each.filter(|(_, was, is)| was != is).map(|(class, was, is)| {
            let told = |language| format!("{} {was} → {is}", fault_class(class, language));
            Text::new(told(English), told(Chinese))
        });
        let told: Vec<Text> = told.collect();
        if told.is_empty() { vec![Text::new(words(English).edit, words(Chinese).edit)] } else { told }
    }
}
