//! The lock definition, with a marker on the line that each client last executed.

use std::rc::Rc;

use locklab_core::history::EventKind;
use locklab_core::i18n::Language;
use locklab_core::view::translate_code;
use yew::{Html, Properties, classes, component, html, use_effect_with, use_node_ref};

use crate::browser;
use crate::components::chip::chip;
use crate::components::code_field::highlight_token;
use crate::messages::messages;
use crate::state::{Cursor, LoadedRun, TokenKind, tokenize_lock};

#[derive(PartialEq, Properties)]
pub struct CodeProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    pub cursor: Cursor,
    #[prop_or_default]
    pub hides_summary: bool,
}

#[component]
pub fn Code(properties: &CodeProperties) -> Html {
    let CodeProperties { language, loaded, cursor, hides_summary } = properties;
    let list = use_node_ref();
    use_effect_with((list.clone(), last_line(loaded, cursor)), |(list, line)| {
        if let Some((list, line)) = list.cast().zip(*line) {
            browser::dom::reveal_list_item(&list, &format!("line-{line}"));
        }
    });
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(*language);
    let header = &run.history.header;
    let snapshot = run.snapshots.after(cursor.events);
    let clients_at_line = |number: usize| {
        let clients = snapshot.clients.iter().zip(&header.clients).enumerate();
        clients.filter(move |(_, (client, _))| client.location.is_some_and(|code| usize::from(code.line) == number))
    };
    let definition: String = translate_code(&header.definition, *language).lines().map(compact).collect();
    let tokens = tokenize_lock(&definition);
    let lines = tokens.split_inclusive(|(_, token)| token.ends_with('\n'));
    html! {
        <section class="card code">
            <h3>{ messages.code }{ " " }<span class="muted mono">{ &header.lock }</span></h3>
            <ol class="lock-source" ref={list} tabindex="0" title={messages.code_hint}>
                { for (1..).zip(lines).map(|(number, line)| {
                    let markers: Vec<Html> =
                        clients_at_line(number).map(|(index, (_, info))| chip(index, &info.name)).collect();
                    let current = (!markers.is_empty()).then_some("current-line");
                    html! {
                        <li id={format!("line-{number}")} class={classes!(current)}>
                            <code>{ for line.iter().copied().map(token) }</code>
                            <span class="marks">{ for markers }</span>
                        </li>
                    }
                }) }
            </ol>
            if !hides_summary {
                <p class="muted small summary">{ loaded.summary.in_language(*language) }</p>
            }
        </section>
    }
}

/// Fits a line to a narrow panel: halves its indentation and removes the padding before its replies or comment.
fn compact(line: &str) -> String {
    let indent = line.len() - line.trim_start_matches(' ').len();
    let line = &line[indent / 2..];
    let padded = [" -> ", "  # "].into_iter().find_map(|start| line.find(start));
    match padded.map(|at| line.split_at(at)).filter(|(command, _)| !command.trim().is_empty()) {
        Some((command, rest)) => format!("{} {}\n", command.trim_end(), rest.trim_start()),
        None => format!("{line}\n"),
    }
}

/// Renders a token. The replies of a command, and a comment after it, wrap as one piece.
fn token((kind, text): (TokenKind, &str)) -> Html {
    match text.starts_with("->") || (kind == TokenKind::Plain && text.starts_with("# ")) {
        true => html! { <span class="replies">{ text.trim_end() }</span> },
        false => highlight_token((kind, text)),
    }
}

/// Returns the line of the last command that any client sent.
fn last_line(loaded: &LoadedRun, cursor: &Cursor) -> Option<u16> {
    loaded.run().ok()?.history.events.get(..cursor.events)?.iter().rev().find_map(|event| match &event.kind {
        EventKind::Sent { location, .. } => location.map(|location| location.line),
        _ => None,
    })
}
