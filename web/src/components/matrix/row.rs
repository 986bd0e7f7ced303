//! One row of the matrix. It is a separate component so that new results only re-render their own row.

use std::rc::Rc;

use locklab_core::api::compare::CompareCell;
use locklab_core::compare::{Answer, Found, Mechanism, Threat};
use locklab_core::i18n::{Language, Localize};
use locklab_core::tr;
use yew::{Callback, Html, Properties, component, html};

use super::detail::Detail;
use crate::messages::messages;
use crate::state::{Action, MatrixAction};
use crate::worker::CellKey;

#[derive(PartialEq, Properties)]
pub struct RowProperties {
    pub language: Language,
    pub mechanism: Mechanism,
    /// Index among the visible rows.
    pub index: usize,
    /// One entry per failure mode. `None` if not yet computed.
    pub entries: Vec<Option<Rc<CompareCell>>>,
    /// The cell whose details are shown below the row.
    pub open: Option<CellKey>,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Row(properties: &RowProperties) -> Html {
    let RowProperties { language, mechanism, entries, open, dispatch, .. } = properties;
    let explained = open.as_ref().and_then(|open| {
        let index = Threat::ALL.iter().position(|threat| *threat == open.1)?;
        Some((open, entries.get(index)?.as_ref()?))
    });
    html! {
        <>
        <tr>
            <th scope="row">{ mechanism.title().in_language(*language) }</th>
            { for Threat::ALL.iter().zip(entries).enumerate().map(|(column, (threat, entry))| match entry {
                Some(entry) => cell(properties, column, *threat, entry),
                None => html! {
                    <td class="pending"><span class="visually-hidden">{ messages(*language).pending }</span></td>
                },
            }) }
        </tr>
        if let Some((open, entry)) = explained {
            <tr>
                <td class="detail-row" colspan={(Threat::ALL.len() + 1).to_string()}>
                    <Detail language={*language} open={open.clone()} entry={entry.clone()}
                        dispatch={dispatch.clone()} />
                </td>
            </tr>
        }
        </>
    }
}

/// Returns the DOM id of a cell.
pub fn cell_id(row: usize, column: usize) -> String {
    format!("cell-{row}-{column}")
}

fn cell(properties: &RowProperties, column: usize, threat: Threat, entry: &CompareCell) -> Html {
    let RowProperties { language, mechanism, index, open, dispatch, .. } = properties;
    let found = &entry.result;
    let name = mechanism.name();
    let sentence = match found.edge {
        Some(edge) => tr!(
            "{sentence}; {bound}",
            "{sentence}；{bound}",
            sentence = found.sentence(),
            bound = edge.sentence(threat)
        ),
        None => found.sentence(),
    };
    let (title, against) = (mechanism.title(), threat.title());
    let said = [&title, &against, &sentence].map(|text| text.in_language(*language));
    let asked = (name.clone(), threat);
    html! {
        <td class={format!("cell-{}", found.answer.name())}>
            <button type="button" id={cell_id(*index, column)} data-cell={format!("{name}-{threat}")}
                // One tab stop per row. The arrow keys reach the other cells.
                tabindex={if column == 0 { "0" } else { "-1" }}
                title={said[2].to_owned()}
                aria-pressed={open.as_ref().is_some_and(|open| open.1 == threat).to_string()}
                onclick={dispatch.reform(move |_| Action::Matrix(MatrixAction::ToggleDetails(Some(asked.clone()))))}>
                <span aria-hidden="true">
                    { sign(found) }
                    if !matches!(found.answer, Answer::NotApplicable { .. }) {
                        <small>{ counted(found) }</small>
                    }
                    if let Some(edge) = found.edge {
                        <small class="bound">{ format!("≤ {}", edge.held.localize(*language)) }</small>
                    }
                </span>
                <span class="visually-hidden">{ format!("{}, {}: {}", said[0], said[1], said[2]) }</span>
            </button>
        </td>
    }
}

/// Returns the symbol for a result, with an asterisk if critical sections overlapped.
fn sign(found: &Found) -> String {
    let sign = match found.answer {
        Answer::Held => "✓",
        Answer::Broken => "✕",
        Answer::Unavailable => "○",
        Answer::Unknown => "?",
        Answer::NotApplicable { .. } => "–",
    };
    format!("{sign}{}", if found.overlapped > 0 { "*" } else { "" })
}

/// Formats `failed/total`, or only the total if no run failed.
fn counted(found: &Found) -> String {
    match found.answer {
        Answer::Broken => format!("{}/{}", found.broken, found.runs),
        Answer::Unavailable => format!("{}/{}", found.unavailable, found.runs),
        _ => found.runs.to_string(),
    }
}
//@ explained expanded, threat failure_mode, found result, said labels, asked key, against column_title, sign symbol, counted run_counts, edge threshold
