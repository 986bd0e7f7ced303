//! The envelope panel: its form, progress and results.

use locklab_core::api::envelope::EnvelopeReport;
use locklab_core::i18n::Language;
use locklab_core::search::envelope::Axis;
use yew::{Callback, Event, Html, Properties, component, html, use_effect_with, use_node_ref};

use super::envelope::EnvelopeResults;
use crate::browser;
use crate::components::run::error_message;
use crate::components::size::use_size;
use crate::messages::{axis_name, messages};
use crate::state::{Action, AnalysisAction, AnalysisState, JobStatus};

#[derive(PartialEq, Properties)]
pub struct AnalysisProperties {
    pub language: Language,
    pub analysis: AnalysisState,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn AnalysisCard(properties: &AnalysisProperties) -> Html {
    let AnalysisProperties { language, analysis, .. } = properties;
    let messages = messages(*language);
    let card = use_node_ref();
    let width = use_size(&card, ()).map_or(0, |(width, _)| width);
    use_effect_with(matches!(analysis.envelope, JobStatus::Done(_)), |is_done| {
        if *is_done {
            browser::dom::reveal(".envelope");
        }
    });
    html! {
        <section class="card analysis envelope" ref={card}>
            <h3>{ messages.envelope_title }</h3>
            <p class="muted">{ messages.envelope_intro }</p>
            { envelope_form(properties) }
            { progress(&analysis.envelope, *language) }
            if let JobStatus::Done(envelope) = &analysis.envelope {
                <EnvelopeResults language={*language} report={envelope.clone()} {width} />
            }
        </section>
    }
}

fn envelope_form(properties: &AnalysisProperties) -> Html {
    let AnalysisProperties { language, analysis, dispatch, .. } = properties;
    let messages = messages(*language);
    let on_select = |action: fn(Option<Axis>) -> Option<AnalysisAction>| {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            let axis = browser::input::value(&event).and_then(|name| Axis::from_name(&name).ok());
            action(axis).into_iter().for_each(|action| dispatch.emit(Action::Analysis(action)));
        })
    };
    let option = |axis: Axis, selected: Option<Axis>| {
        html! {
            <option value={axis.name()} selected={selected == Some(axis)}>{ axis_name(axis, *language) }</option>
        }
    };
    let others = Axis::ALL.into_iter().map(|(_, axis)| axis).filter(|axis| *axis != analysis.axis);
    html! {
        <p class="form-row">
            <label>
                <span class="muted label">{ messages.vary }</span>
                <select key={format!("vary-{}", analysis.axis.name())} class="vary"
                    onchange={on_select(|axis| axis.map(AnalysisAction::SetAxis))}>
                    { for Axis::ALL.map(|(_, axis)| option(axis, Some(analysis.axis))) }
                </select>
            </label>
            <label>
                <span class="muted label">{ messages.against }</span>
                <select key={format!("against-{}-{}", analysis.axis.name(), analysis.second_axis.map_or("", Axis::name))}
                    class="against"
                    onchange={on_select(|axis| Some(AnalysisAction::SetSecondAxis(axis)))}>
                    <option value="" selected={analysis.second_axis.is_none()}>{ messages.no_second_axis }</option>
                    { for others.map(|axis| option(axis, analysis.second_axis)) }
                </select>
            </label>
            { start_or_cancel_button(properties) }
        </p>
    }
}

fn start_or_cancel_button(properties: &AnalysisProperties) -> Html {
    let AnalysisProperties { language, analysis, dispatch, .. } = properties;
    let messages = messages(*language);
    let (class, label, action) = match analysis.envelope.is_running() {
        true => ("cancel-analysis", messages.stop_search, AnalysisAction::Cancel),
        false => ("primary start-analysis", messages.find_threshold, AnalysisAction::Start),
    };
    html! {
        <button type="button" {class} onclick={dispatch.reform(move |_| Action::Analysis(action.clone()))}>
            { label }
        </button>
    }
}

/// Renders a progress bar or an error.
fn progress(status: &JobStatus<EnvelopeReport>, language: Language) -> Html {
    let messages = messages(language);
    match status {
        JobStatus::Running(progress) => html! {
            <p class="memory" role="status">
                <label>
                    <span class="muted label">{ messages.searching }</span>
                    if let Some(total) = progress.total {
                        <progress value={progress.work.to_string()} max={total.to_string()} />
                    } else {
                        <progress />
                    }
                </label>
                <span class="muted small">
                    { progress.work }{ progress.total.map(|total| format!(" / {total}")) }
                </span>
            </p>
        },
        JobStatus::Failed(error) => {
            html! { <div role="alert"><p>{ messages.search_failed }</p>{ error_message(error, language) }</div> }
        }
        JobStatus::Idle | JobStatus::Done(_) => Html::default(),
    }
}
