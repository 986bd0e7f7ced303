//! The envelope and risk panels: their forms, progress and results.

use locklab_core::explore::envelope::Axis;
use locklab_core::i18n::Language;
use yew::{Callback, Event, Html, InputEvent, Properties, component, html, use_effect_with, use_node_ref};

use super::envelope::EnvelopeResults;
use super::risk::RiskResults;
use crate::browser;
use crate::components::run::error_message;
use crate::components::size::use_size;
use crate::messages::{axis_name, messages};
use crate::state::{Action, AnalysisAction, AnalysisKind, AnalysisState, JobStatus, MODELS};

#[derive(PartialEq, Properties)]
pub struct AnalysisProperties {
    pub language: Language,
    pub analysis: AnalysisState,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn AnalysisCards(properties: &AnalysisProperties) -> Html {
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
        <>
            <section class="card analysis envelope" ref={card}>
                <h3>{ messages.envelope_title }</h3>
                <p class="muted">{ messages.envelope_intro }</p>
                { envelope_form(properties) }
                { progress(&analysis.envelope, *language) }
                if let JobStatus::Done(envelope) = &analysis.envelope {
                    <EnvelopeResults language={*language} report={envelope.clone()} {width} />
                }
            </section>
            <section class="card analysis risk">
                <h3>{ messages.risk_title }</h3>
                <p class="muted">{ messages.risk_intro }</p>
                { risk_form(properties) }
                { progress(&analysis.risk, *language) }
                if let JobStatus::Done(risk) = &analysis.risk {
                    <RiskResults language={*language} report={risk.clone()} />
                }
            </section>
        </>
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
            { start_or_cancel_button(properties, AnalysisKind::Envelope, messages.find_threshold) }
        </p>
    }
}

fn risk_form(properties: &AnalysisProperties) -> Html {
    let AnalysisProperties { language, analysis, dispatch, .. } = properties;
    let messages = messages(*language);
    let preset = MODELS.iter().position(|(_, text)| *text == analysis.model);
    let on_select = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            let selected =
                browser::input::value(&event).and_then(|name| MODELS.iter().find(|(preset, _)| *preset == name));
            selected
                .into_iter()
                .for_each(|(_, text)| dispatch.emit(Action::Analysis(AnalysisAction::SetModel((*text).to_owned()))));
        })
    };
    let on_input = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: InputEvent| {
            browser::input::value(&event)
                .into_iter()
                .for_each(|text| dispatch.emit(Action::Analysis(AnalysisAction::SetModel(text))));
        })
    };
    html! {
        <>
            <p class="form-row">
                <label>
                    <span class="muted label">{ messages.model }</span>
                    <select key={preset.map_or("custom", |preset| MODELS[preset].0)} class="model" onchange={on_select}>
                        if preset.is_none() {
                            <option value="" selected=true>{ messages.custom_model }</option>
                        }
                        { for MODELS.iter().enumerate().map(|(index, (name, _))| html! {
                            <option value={*name} selected={preset == Some(index)}>{ *name }</option>
                        }) }
                    </select>
                </label>
                { start_or_cancel_button(properties, AnalysisKind::Risk, messages.estimate) }
            </p>
            <details class="model-editor">
                <summary>{ messages.model_text }</summary>
                <textarea class="model-text mono" aria-label={messages.model_text} rows="12" spellcheck="false"
                    wrap="off"
                    value={analysis.model.clone()} oninput={on_input} />
            </details>
        </>
    }
}

fn start_or_cancel_button(properties: &AnalysisProperties, kind: AnalysisKind, label: &'static str) -> Html {
    let AnalysisProperties { language, analysis, dispatch, .. } = properties;
    let is_running = analysis.is_running(kind);
    let (class, label, action) = match is_running {
        true => ("cancel-analysis", messages(*language).stop_search, AnalysisAction::Cancel(kind)),
        false => ("primary start-analysis", label, AnalysisAction::Start(kind)),
    };
    html! {
        <button type="button" {class} onclick={dispatch.reform(move |_| Action::Analysis(action.clone()))}>
            { label }
        </button>
    }
}

/// Renders a progress bar or an error.
fn progress<R>(status: &JobStatus<R>, language: Language) -> Html {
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
