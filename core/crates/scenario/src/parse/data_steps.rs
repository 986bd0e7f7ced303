//! Parses the steps that use the data, such as `read stock for-update`, `atomic alice amount=-30` and `begin`.

use std::ops::Range;

use locklab_history::{CellId, ClientStep};
use locklab_i18n::{Text, msg, tr};

use crate::ResourceSettings;
use crate::config::{Diagnostics, SpannedStr, excerpt, unknown_name, words};
use crate::resources::cells;
use crate::rules::limits;

/// The cells that a client's steps can refer to.
#[derive(Clone, Copy)]
pub(super) struct Cells<'a> {
    pub resources: &'a [ResourceSettings],
    /// The cell of a step that names none. With several resources, there is one only if the client sets `cell`.
    pub own: Option<CellId>,
}

impl Cells<'_> {
    /// Looks up a cell by name, and reports an unknown one.
    pub fn find(self, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<CellId> {
        let found = self.names().position(|name| name == input.text);
        if found.is_none() {
            unknown_name(input, msg!("resource cell"), self.names(), diagnostics);
        }
        found.map(|index| CellId(index as u8))
    }

    /// Returns the client's own cell, or reports that it has none.
    pub fn require_own(self, at: Range<usize>, diagnostics: &mut Diagnostics) -> Option<CellId> {
        if self.own.is_none() {
            let name = excerpt(self.names().next().unwrap_or_default());
            diagnostics
                .add(at, tr!("there are several resources, so each step must name one"))
                .hint(tr!("write `steps` such as \"read {name}\", or give the client `cell = \"{name}\"`", name));
        }
        self.own
    }

    /// Parses a `read`, `write` or `atomic` step. Its option follows the name of the cell.
    pub fn step(
        self,
        input: &SpannedStr,
        verb: &str,
        argument: &str,
        diagnostics: &mut Diagnostics,
    ) -> Option<ClientStep> {
        let (mut cell, mut amount, mut for_update) = (None, None, false);
        for (index, word) in words(argument).into_iter().enumerate() {
            let number = word.strip_prefix("amount=").and_then(|number| number.parse().ok());
            match number.filter(|number| limits::AMOUNT.range.contains(number)) {
                Some(number) if verb != "read" && amount.is_none() => amount = Some(number),
                None if verb == "read" && word == "for-update" => for_update = true,
                None if index == 0 && !word.contains('=') => {
                    cell = Some(self.find(&SpannedStr { text: word, at: input.at.clone() }, diagnostics)?);
                }
                _ => {
                    let allowed = Text::list([
                        "read NAME for-update",
                        "write NAME amount=-1000000",
                        "atomic NAME amount=1000000",
                    ]);
                    diagnostics
                        .add(input.at.clone(), tr!("invalid option \"{given}\"", given = excerpt(word)))
                        .allowed(allowed);
                    return None;
                }
            }
        }
        if cell.is_none() {
            self.require_own(input.at.clone(), diagnostics)?;
        }
        Some(match verb {
            "read" => ClientStep::Read { cell, for_update },
            "write" => ClientStep::Write { cell, amount },
            _ => ClientStep::Atomic { cell, amount },
        })
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        cells(self.resources).map(|(name, _)| &**name)
    }
}
