//! The metrics panel.

use std::rc::Rc;

use locklab_core::i18n::{Language, Localize};
use yew::{Html, Properties, component, html};

use crate::messages::messages;
use crate::state::LoadedRun;

#[derive(PartialEq, Properties)]
pub struct MetricsProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
}

#[component]
pub fn Metrics(properties: &MetricsProperties) -> Html {
    let MetricsProperties { language, loaded } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    html! {
        <section class="card metrics">
            <h3>{ messages(*language).metrics }</h3>
            <dl>
                { for run.report.metrics.notable_metrics().into_iter().map(|(info, value)| html! {
                    <div data-metric={info.name}>
                        <dt><span class="mono" title={info.name}>{ info.label().localize(*language) }</span></dt>
                        <dd class="amount">{ value.localize(*language) }</dd>
                        <dd class="muted small">{ info.description().in_language(*language) }</dd>
                    </div>
                }) }
            </dl>
        </section>
    }
}
