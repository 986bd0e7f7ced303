//! The words that a guard gives to reports, pictures and listings.

use locklab_i18n::{Message, Text, tr};

use crate::value::Value;

/// How a guard is named and described.
#[derive(Clone, Copy, Debug)]
pub struct Wording {
    /// A noun phrase, such as "a version check".
    pub title: Message,
    /// The description of a timeline's lane for a resource with the guard.
    pub lane: Message,
    /// Its answer to "What does a write check?" in the page's form. Without one, the form does not offer it.
    pub form_answer: Option<Message>,
    /// If the guard is known to miss some conflicts, the clause that says so in the explanation of a lost update.
    pub missed_conflict: Option<Message>,
    /// Its entry in `locklab list guards` and `locklab explain`.
    pub page: Option<Page>,
}

/// The documentation of a guard.
#[derive(Clone, Copy, Debug)]
pub struct Page {
    /// Other names that `locklab explain` accepts. Scenarios accept only the canonical one.
    pub aliases: &'static [&'static str],
    /// One sentence.
    pub summary: Message,
    /// The steps and limitations as Markdown, in English and Chinese.
    pub explanation: [&'static str; 2],
}

/// A request that a guard has rejected.
#[derive(Clone, Debug)]
pub struct Rejection {
    /// What stood in its way, shortened for display: the stamp, a repeated key, or else the value.
    pub conflict: String,
    /// The request's token, shortened in the same way.
    pub token: Option<Value>,
}

/// A [`Rejection`] in three lengths.
#[derive(Clone, Debug)]
pub struct RejectionWording {
    /// The clause after "The resource rejected the request:".
    pub reason: Text,
    /// The store's reply in a timeline, such as "rejected: current version is 4".
    pub reply: Text,
    /// A few words for a picture.
    pub label: Text,
    /// Whether the label has the request's token, so that a picture need not add it.
    pub label_has_token: bool,
}

impl RejectionWording {
    /// Returns wording that only quotes the conflict.
    pub fn plain(Rejection { conflict, .. }: &Rejection) -> RejectionWording {
        RejectionWording {
            reason: Text::same(conflict.as_str()),
            reply: tr!("rejected: {conflict}", conflict),
            label: tr!("rejected"),
            label_has_token: false,
        }
    }
}
