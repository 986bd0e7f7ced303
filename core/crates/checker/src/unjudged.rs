//! What Locklab sees but cannot judge: a request that acts on a value which it only reads.
//!
//! Shipping an order that has just been cancelled is a bug. Charging a price that has just been raised may be fine. The
//! steps are the same, so such a run gets neither [harm](crate::Harm) nor a pass.

use std::collections::BTreeSet;

use locklab_history::Header;
use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

use super::{Property, Report, Violation, ViolationKind};

/// A violation of [`Property::NoOutdatedRead`], in the names of its run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutdatedRead {
    /// The client that read the cell, and then acted.
    pub reader: String,
    /// What it did.
    pub action: Action,
    /// The cell that it had read.
    pub cell: String,
    /// The client that had changed that cell.
    pub changer: String,
}

/// What a request did after its read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Action {
    /// It called the third party.
    Call,
    /// It wrote the cache entry with this name.
    Fill(String),
    /// It was the last to write the cache entry with this name, which thus ends outdated.
    Keep(String),
    /// It updated any other cell, which has this name.
    Update(String),
}

impl OutdatedRead {
    /// Returns `None` for the violation of any other property.
    pub fn new(violation: &Violation, header: &Header) -> Option<OutdatedRead> {
        let (Property::NoOutdatedRead, &[reader, changer]) = (violation.property, &violation.clients[..]) else {
            return None;
        };
        let name = |cell| header.cell_name(cell).to_owned();
        Some(OutdatedRead {
            reader: header.client_name(reader).to_owned(),
            action: match violation.effect?.step.cell {
                None => Action::Call,
                Some(cell) if violation.kind == Some(ViolationKind::OutdatedCopy) => Action::Keep(name(cell)),
                Some(cell) if header.resource_of(cell).kind.is_filled_on_miss() => Action::Fill(name(cell)),
                Some(cell) => Action::Update(name(cell)),
            },
            cell: name(violation.cell?),
            changer: header.client_name(changer).to_owned(),
        })
    }

    /// Says who acted on what, as a clause.
    pub fn clause(&self) -> Text {
        self.clause_about(Text::same(&self.reader), Text::same(&self.changer))
    }

    /// Like [`OutdatedRead::clause`], with other words for the two clients.
    pub fn clause_about(&self, reader: Text, changer: Text) -> Text {
        let action = match &self.action {
            Action::Call => tr!("made its call"),
            Action::Fill(target) => tr!("filled {target}", target),
            Action::Keep(target) => tr!("left {target}", target),
            Action::Update(target) => tr!("updated {target}", target),
        };
        tr!(
            "{reader} {action} with an outdated value of {cell}, which {changer} had changed",
            reader,
            action,
            cell = self.cell,
            changer
        )
    }

    /// Says why that has no verdict, and what to do.
    pub fn hint(&self) -> Text {
        if let Action::Keep(target) = &self.action {
            return tr!(
                "Locklab cannot tell whether the outdated entry matters. If not, delete the write of {target} from the steps.",
                target
            );
        }
        tr!(
            "Locklab cannot tell whether the outdated value matters. If not, delete the read of {cell} from the steps.",
            cell = self.cell
        )
    }

    /// Says what happened and what to do, for a report whose first line is about something else.
    pub fn sentences(&self) -> Text {
        tr!("{clause}. {hint}", clause = self.clause(), hint = self.hint())
    }
}

/// Names the [inputs](locklab_history::ClientInfo::inputs) of a run that were never seen to be outdated, if it has any.
pub fn unchecked_inputs(header: &Header) -> Option<Text> {
    let cells = BTreeSet::from_iter(header.clients.iter().flat_map(|client| &client.inputs));
    let cells = Vec::from_iter(cells.into_iter().map(|cell| header.cell_name(*cell)));
    (!cells.is_empty()).then(|| {
        tr!(
            "whether it matters if {cells} changes after a request has read it"
                | "whether it matters if {cells} change after a request has read them",
            n = cells.len() as u64,
            cells
        )
    })
}

impl Report {
    /// Returns the first outdated read in the run that has this header.
    pub fn outdated_read(&self, header: &Header) -> Option<OutdatedRead> {
        OutdatedRead::new(self.verdict(Property::NoOutdatedRead).violations().first()?, header)
    }

    /// Says what the run leaves unjudged, apart from what its headline says. `None` if no client has inputs.
    pub fn unchecked(&self, header: &Header) -> Option<Text> {
        Some(match self.outdated_read(header) {
            Some(read) => read.hint(),
            None => tr!(
                "Locklab does not judge {question}. In this run, no client acted on an outdated value.",
                question = unchecked_inputs(header)?
            ),
        })
    }
}
