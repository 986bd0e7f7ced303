//! A text area with line numbers, marked lines and syntax highlighting.

use locklab_core::api::Error;
use yew::{Html, classes, html};

use crate::state::TokenKind;

/// A longer text gets neither line numbers nor highlighting, which would freeze the page.
const MAX_DECORATED_BYTES: usize = 64 << 10;

/// A line that has an error or a finding.
pub struct MarkedLine {
    /// The line number, from 1.
    pub line: usize,
    /// Whether it is an error or a defect, rather than a warning.
    pub is_error: bool,
    /// The tooltip.
    pub title: Option<String>,
}

/// Renders `input`, a `textarea.code-input` that contains `text`, over a highlighted copy of the text.
///
/// If a line has several marks, only the first is shown.
pub fn code_field(text: &str, tokenize: fn(&str) -> Vec<(TokenKind, &str)>, marks: &[MarkedLine], input: Html) -> Html {
    let (tokens, lines) = match text.len() <= MAX_DECORATED_BYTES {
        true => (tokenize(text), text.split('\n').count()),
        false => (vec![(TokenKind::Plain, text)], 0),
    };
    let number = |line: usize| {
        let mark = marks.iter().find(|mark| mark.line == line);
        let class = mark.map(|mark| if mark.is_error { "has-error" } else { "has-warning" });
        html! { <li class={classes!(class)} title={mark.and_then(|mark| mark.title.clone())}>{ line }</li> }
    };
    html! {
        <div class="field">
            <ol class="line-numbers" aria-hidden="true">{ for (1..=lines).map(number) }</ol>
            <div class="editor-body">
                <pre class="highlighted" aria-hidden="true">{ for tokens.into_iter().map(highlight_token) }{ "\n" }</pre>
                { input }
            </div>
        </div>
    }
}

/// Returns the lines of a file's errors.
pub fn error_marks(error: &Error) -> Vec<MarkedLine> {
    let Error::File(errors) = error else { return Vec::new() };
    errors
        .diagnostics
        .iter()
        .map(|diagnostic| MarkedLine { line: diagnostic.line, is_error: true, title: None })
        .collect()
}

/// Renders a highlighted token. In the editor, the highlighted copy is displayed behind the transparent textarea.
pub fn highlight_token((kind, token): (TokenKind, &str)) -> Html {
    let class = match kind {
        TokenKind::Plain => return html! { { token.to_owned() } },
        TokenKind::Comment => "comment",
        TokenKind::Header => "table",
        TokenKind::Key => "key",
        TokenKind::Quoted => "quoted",
        TokenKind::Value => "value",
    };
    html! { <span {class}>{ token.to_owned() }</span> }
}
