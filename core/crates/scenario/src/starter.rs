//! The starters: for each common task, a short scenario that shows what goes wrong.
//!
//! A starter is the built-in scenario `tasks/NAME`, and its cure is `tasks/NAME-cured`. This crate's catalog translates
//! its comments.

use locklab_i18n::{Language, tr};
use toml_edit::DocumentMut;

use crate::library::{self, BuiltIn};

/// The gettext context under which `cargo xtask messages` lists the comments.
const CONTEXT: &str = "task";

/// The keys that are about the built-in scenario, and would be wrong once a user has edited it.
const LIBRARY_KEYS: [&str; 4] = ["question", "takeaway", "source", "expect"];

/// The starter of one task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Starter {
    /// The name of the task, such as `edit-value`.
    pub name: &'static str,
    /// The scenario that shows the harm.
    pub harmful: &'static BuiltIn,
    /// Its twin with the usual cure, under the same faults.
    pub cured: &'static BuiltIn,
}

impl Starter {
    /// Iterates over the starters, in the order of the library.
    pub fn all() -> impl Iterator<Item = Starter> {
        library::all().iter().filter_map(|harmful| {
            let name = harmful.name.strip_prefix("tasks/")?;
            Some(Starter { name, harmful, cured: library::find(&format!("tasks/{name}-cured"))? })
        })
    }

    /// Returns the file for a user to edit. It is in one language, expects no result, and names the cure.
    pub fn text(&self, language: Language) -> String {
        let mut document: DocumentMut = self.harmful.text.parse().expect("built-in scenarios are valid");
        document.retain(|key, _| !LIBRARY_KEYS.contains(&key));
        document["title"] = toml_edit::value(self.harmful.scenario().title.in_language(language));
        if let Some(unit) = &self.harmful.scenario().resources[0].unit {
            document["resource"]["unit"] = toml_edit::value(unit.in_language(language));
        }
        // The title was aligned with the keys that are gone.
        document.key_mut("title").expect("a scenario has a title").leaf_decor_mut().set_suffix(" ");
        let heading = tr!("This design goes wrong. For the cure: locklab explain {cured}", cured = self.cured.name);
        let lines: Vec<String> = document.to_string().lines().map(|line| translate_comment(line, language)).collect();
        format!("# {}\n{}\n", heading.in_language(language), lines.join("\n").trim_end())
    }
}

fn translate_comment(line: &str, language: Language) -> String {
    match (line.split_once("# "), language) {
        (Some((code, comment)), Language::Chinese) => {
            format!("{code}# {}", crate::translations().translate(Some(CONTEXT), comment))
        }
        (None, _) | (_, Language::English) => line.to_owned(),
    }
}
