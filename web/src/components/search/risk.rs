//! The results of a risk estimate: the rate of each violation, and the faults that cause it.

use std::rc::Rc;

use locklab_core::api::risk::{PropertyRisk, RiskReport};
use locklab_core::explore::risk::format_number;
use locklab_core::i18n::Language;
use yew::{Html, Properties, component, html};

use crate::components::prose::coverage;
use crate::messages::messages;

#[derive(PartialEq, Properties)]
pub struct RiskResultsProperties {
    pub language: Language,
    pub report: Rc<RiskReport>,
}

#[component]
pub fn RiskResults(properties: &RiskResultsProperties) -> Html {
    let (language, report) = (properties.language, &properties.report);
    let messages = messages(language);
    let notes = report.notes();
    html! {
        <div class="risk-results" role="status">
            <dl>{ for report.properties.iter().map(|risk| estimates(risk, language)) }</dl>
            { coverage(&report.coverage, language) }
            <h4>{ messages.risk_sources }</h4>
            <div class="chart-scroll" tabindex="0" role="group" aria-label={messages.risk_sources}>
                <table class="strata">
                    <thead>
                        <tr>
                            <th scope="col">{ messages.faults_in_run }</th>
                            <th scope="col">{ messages.probability }</th>
                            <th scope="col">{ messages.risk_share }</th>
                        </tr>
                    </thead>
                    <tbody>
                        { for report.strata.iter().map(|stratum| html! {
                            <tr>
                                <th scope="row">{ stratum.title.in_language(language) }</th>
                                <td>{ format_number(stratum.weight) }</td>
                                <td>{ report.contribution(stratum).in_language(language) }</td>
                            </tr>
                        }) }
                    </tbody>
                </table>
            </div>
            { for notes.iter().map(|note| html! { <p class="muted small">{ note.in_language(language) }</p> }) }
        </div>
    }
}

fn estimates(risk: &PropertyRisk, language: Language) -> Html {
    let messages = messages(language);
    let rates =
        [(messages.per_acquisition, risk.acquisition.description()), (messages.per_year, risk.year.description())];
    html! {
        <div data-risk={risk.property.name()}>
            <dt>{ risk.property.violation().in_language(language) }</dt>
            if let Some(reason) = risk.untested() {
                <dd>{ reason.in_language(language).to_owned() }</dd>
            } else {
                { for rates.map(|(label, rate)| html! {
                    <dd><span class="muted">{ label }</span>{ " " }{ rate.in_language(language) }</dd>
                }) }
            }
            if let Some(code) = &risk.replay_code {
                <dd><a href={format!("#{code}")}>{ messages.open_example }</a></dd>
            }
        </div>
    }
}
