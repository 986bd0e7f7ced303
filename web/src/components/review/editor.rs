//! The editor of a lock definition, with the findings at their lines, examples and a summary of the syntax.

use locklab_core::i18n::{Language, Text};
use locklab_core::lock_review::FindingClass;
use locklab_core::tr;
use yew::{Callback, Html, InputEvent, html};

use crate::browser::input::value;
use crate::components::code_field::{MarkedLine, code_field, error_marks};
use crate::components::prose::{definitions, with_code};
use crate::messages::messages;
use crate::state::{JobStatus, ReviewAction, ReviewState, tokenize_lock};

const MIN_ROWS: usize = 10;

/// Built-in definitions to start from, simplest first.
const EXAMPLES: [&str; 4] = ["set-nx-ex", "get-then-del", "token-lua", "watchdog"];

pub fn editor(review: &ReviewState, language: Language, update: &Callback<ReviewAction>) -> Html {
    let (text, messages) = (review.definition(), messages(language));
    let oninput = update.reform(|event: InputEvent| ReviewAction::EditDefinition(value(&event).unwrap_or_default()));
    let input = html! {
        <textarea class="code-input" aria-label={messages.code} placeholder={messages.paste_definition} wrap="off"
            rows={text.split('\n').count().max(MIN_ROWS).to_string()} spellcheck="false" autocapitalize="off"
            value={text.to_owned()} {oninput} />
    };
    code_field(text, tokenize_lock, &marks(review, language), input)
}

/// Returns the lines with errors, or else those with defects and warnings. Lines edited since the report get no mark.
fn marks(review: &ReviewState, language: Language) -> Vec<MarkedLine> {
    if let JobStatus::Failed(error) = &review.status {
        return error_marks(error);
    }
    let Some(report) = review.report_of_definition() else { return Vec::new() };
    let is_unchanged = |number: &&u16| {
        let index = usize::from(**number).saturating_sub(1);
        report.definition.lines().nth(index) == review.definition().lines().nth(index)
    };
    let findings = report.findings.iter().filter(|finding| finding.class != FindingClass::Inherent);
    let marks = findings.flat_map(|finding| {
        finding.lines.iter().filter(is_unchanged).map(move |line| MarkedLine {
            line: usize::from(*line),
            is_error: finding.class == FindingClass::Defect,
            title: Some(finding.title.in_language(language).to_owned()),
        })
    });
    marks.collect()
}

pub fn examples(selected: &str, language: Language, update: &Callback<ReviewAction>) -> Html {
    let example = |name: &'static str| {
        html! {
            <button type="button" class="lock-name mono" data-lock={name} aria-pressed={(name == selected).to_string()}
                onclick={update.reform(move |_| ReviewAction::SelectLock(name.to_owned()))}>
                { name }
            </button>
        }
    };
    html! {
        <p class="locks examples"><span class="muted">{ messages(language).examples }</span>{ for EXAMPLES.map(example) }</p>
    }
}

pub fn syntax_help(language: Language) -> Html {
    let topics = vec![
        (
            tr!("Sections"),
            tr!(
                "`acquire:` and `release:`, and optionally `renew every {interval}:`, `check:` and `script NAME:` with Lua. \
                 Indent their lines.",
                interval = "{ttl}/3"
            ),
        ),
        (
            tr!("Commands"),
            tr!(
                "One Redis command on each line, then `->` and the outcome of each reply: `{example}`. Call a script \
                 with `EVAL @NAME`.",
                example = "SETNX {key} {token} -> 1: next, 0: retry"
            ),
        ),
        (
            tr!("Placeholders"),
            Text::list(["key", "token", "ttl_ms", "ttl_s", "now_ms"].map(|name| format!("`{{{name}}}`"))),
        ),
        (
            tr!("Variables"),
            Text::list(["`old = GET {key}`", "`once end = {until_ms}`", "`parts = split {old} \":\"`", "`{parts[0]}`"]),
        ),
        (
            tr!("Transactions and channels"),
            Text::list(["`EXEC -> [1, *]: next`", "`SUBSCRIBE {key}:free`", "`await 500 -> timeout: retry`"]),
        ),
        (tr!("Replies"), tr!("A number, `OK`, `nil`, a placeholder, `error`, `timeout`, or `*` for any other reply.")),
        (
            tr!("Outcomes"),
            tr!("`next` goes on, `done` ends the section, `retry` tries again later, `refused` gives up, and `lost` \
                 reports that the client no longer holds the lock."),
        ),
    ];
    html! {
        <details class="syntax-help">
            <summary>{ messages(language).syntax_help }</summary>
            { definitions(topics, language, |text| with_code(text.in_language(language))) }
        </details>
    }
}
