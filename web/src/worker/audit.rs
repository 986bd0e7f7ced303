//! Audits a `MONITOR` log, and lays out its report.

use locklab_core::audit::Audit;
use locklab_core::i18n::Text;
use locklab_core::jobs::Error;
use locklab_core::time::Span;
use locklab_core::view::document::{Embedding, Extent};
use serde::{Deserialize, Serialize};

/// The report of `locklab audit`, ready to be displayed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AuditPage {
    /// The report as an HTML element. Everything that comes from the log is escaped.
    pub article: Text,
    /// The report as a self-contained HTML file.
    pub file: Text,
    /// A lock definition for each family, which is a group of lock keys with the same pattern.
    pub drafts: Vec<FamilyDraft>,
}

/// A lock definition that an audit has drafted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FamilyDraft {
    /// The pattern of the family's keys.
    pub family: String,
    /// The definition, with its comments in each language.
    pub definition: Text,
    /// The observed TTL.
    pub ttl: Option<Span>,
    /// The observed hold time.
    pub work: Option<Span>,
}

pub fn audit(log: &str) -> Result<AuditPage, Error> {
    let mut audit = Audit::new(&[]);
    // The page takes a single log, so there is only one server.
    let server = 0;
    audit.push(server, log.as_bytes());
    let report = audit.finish()?;
    let document = report.document(Extent::Full);
    let drafts = report.families.into_iter().map(|family| FamilyDraft {
        family: family.name,
        definition: family.draft.definition,
        ttl: family.draft.ttl,
        work: family.draft.work,
    });
    Ok(AuditPage {
        article: Text::from_fn(|language| document.html_article(language, &Embedding::default())),
        file: Text::from_fn(|language| document.html(language)),
        drafts: drafts.collect(),
    })
}
