//! The results of a parameter sweep: a chart, its text alternative and a counterexample at each threshold.

use std::rc::Rc;

use locklab_core::api::envelope::{AxisValue, EnvelopeReport, Threshold};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::svg::StyleSheet;
use yew::{Html, Properties, component, html};

use crate::components::prose::coverage;
use crate::messages::messages;

/// Narrower charts are scaled down instead of being laid out again.
const MIN_CHART_PIXELS: u32 = 300;
const CARD_PADDING_PIXELS: u32 = 40;

#[derive(PartialEq, Properties)]
pub struct EnvelopeResultsProperties {
    pub language: Language,
    pub report: Rc<EnvelopeReport>,
    pub width: u32,
}

#[component]
pub fn EnvelopeResults(properties: &EnvelopeResultsProperties) -> Html {
    let (language, report) = (properties.language, &properties.report);
    let messages = messages(language);
    let width = properties.width.saturating_sub(CARD_PADDING_PIXELS).max(MIN_CHART_PIXELS);
    let chart = report.chart(language).svg(language, width.into(), StyleSheet::External);
    let notes = report.notes().into_iter().chain([report.extent()]);
    html! {
        <div class="envelope-results" role="status">
            <div class="chart-scroll" tabindex="0" role="group" aria-label={messages.envelope_title}>
                { Html::from_html_unchecked(chart.into()) }
            </div>
            if report.rows.len() > 1 {
                <details>
                    <summary class="muted small">{ messages.map_as_text }</summary>
                    { intervals(report, language) }
                </details>
            } else {
                { intervals(report, language) }
            }
            { coverage(&report.coverage, language) }
            if !report.thresholds.is_empty() {
                <h4>{ messages.threshold_counterexamples }</h4>
                <ul class="counterexamples">
                    { for report.thresholds.iter().map(|threshold| threshold_link(report, threshold, language)) }
                </ul>
            }
            { for notes.map(|note| html! { <p class="muted small">{ note.in_language(language) }</p> }) }
        </div>
    }
}

fn intervals(report: &EnvelopeReport, language: Language) -> Html {
    let items = report.by_property().map(|(second_axis, result)| {
        let name = with_second_axis(result.property.title(), second_axis);
        let line = tr!("{name}: {ranges}", name, ranges = report.axis.describe_intervals(&result.intervals));
        html! { <li>{ line.in_language(language) }</li> }
    });
    html! { <ul class="envelope-text">{ for items }</ul> }
}

fn threshold_link(report: &EnvelopeReport, threshold: &Threshold, language: Language) -> Html {
    let point = with_second_axis(report.axis.label(threshold.value), threshold.second_axis);
    html! {
        <li>
            <a href={format!("#{}", threshold.counterexample.replay_code)}>
                { threshold.property.violation().in_language(language) }
            </a>
            <span class="muted small">{ point.in_language(language) }</span>
        </li>
    }
}

fn with_second_axis(label: Text, second_axis: Option<AxisValue>) -> Text {
    Text::join_clauses([label].into_iter().chain(second_axis.map(AxisValue::label)))
}
