//! What a built-in example loses when the user changes it.

use locklab_core::scenario::{Scenario, library};

use crate::state::Work;

impl Work {
    /// Removes the `[expect]` tables that came with an example, because `locklab run` would hold the changed scenario
    /// to them. Those that the user has written stay.
    pub(in crate::state) fn without_expectations_of_example(self) -> Work {
        let (name, text) = (&self.spec.scenario.name, self.text());
        let Some((example, mut scenario)) = library::find(name).zip(Scenario::parse(name, &text).ok()) else {
            return self;
        };
        let given = example.scenario().expectations;
        if scenario.expectations.extract_if(.., |it| given.contains(it)).count() == 0 {
            return self;
        }
        Work { spec: Work::from_text(name, &scenario.rewrite(&text)).spec, ..self }
    }
}
