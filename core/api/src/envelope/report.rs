//! The result of a parameter sweep.

use locklab_checker::Property;
use locklab_history::time::Span;
use locklab_i18n::Text;
use locklab_search::envelope::{Axis, Interval, Outcome};
use locklab_search::{Answer, Bound};
use serde::{Deserialize, Serialize};

use super::{EnvelopeJob, Row, Sweep};
use crate::counterexample::StoredCounterexample;
use crate::{CounterexampleReport, CoverageReport, Error, StopReason, properties};

/// The verdicts along a parameter. Values are in microseconds, or in ppm for drift.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnvelopeReport {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: Text,
    /// The lock's canonical name.
    pub lock: String,
    /// The scenario's TTL, before any parameter is varied.
    pub ttl: Span,
    /// The varied parameter.
    pub axis: Axis,
    /// The lowest value.
    pub from: u64,
    /// The highest value.
    pub to: u64,
    /// The number of points with a verdict for every property.
    pub points: u64,
    /// One row for each value of the second parameter, or a single row if there is none.
    pub rows: Vec<EnvelopeRow>,
    /// The lowest violating value of each property. They come from the row in which the second parameter has the
    /// scenario's own value, or else from the first row.
    pub thresholds: Vec<Threshold>,
    /// Whether every point was decided, every kind of fault fired, and the properties were tested at some point.
    pub conclusive: bool,
    /// The combined coverage of the searches at all points.
    pub coverage: CoverageReport,
    /// The bounds of the search at each point.
    pub bounds: Vec<Bound>,
    /// The reason why some point was stopped early, if any was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StopReason>,
}

/// A parameter with a fixed value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AxisValue {
    /// The parameter.
    pub axis: Axis,
    /// The value in microseconds, or in ppm for drift.
    pub value: u64,
}

/// One sweep over the range.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnvelopeRow {
    /// The value of the second parameter, if any.
    pub second_axis: Option<AxisValue>,
    /// The results, in the order of the request.
    pub properties: Vec<PropertyIntervals>,
}

/// The verdicts of one property over the range.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PropertyIntervals {
    /// The checked property.
    pub property: Property,
    /// The intervals with a constant verdict, in increasing order.
    pub intervals: Vec<Interval>,
}

/// The lowest value at which a property is violated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Threshold {
    /// The violated property.
    pub property: Property,
    /// The value of the varied parameter.
    pub value: u64,
    /// The value of the second parameter, if any.
    pub second_axis: Option<AxisValue>,
    /// The cheapest counterexample found at this point.
    pub counterexample: CounterexampleReport,
}

impl EnvelopeReport {
    pub(super) fn new(job: &EnvelopeJob) -> Result<EnvelopeReport, Error> {
        let sweep = &job.sweep;
        let scenario = &sweep.loaded.scenario;
        let rows = job.rows.iter().map(|row| {
            let result = |(index, &property)| PropertyIntervals { property, intervals: row.envelope.intervals(index) };
            EnvelopeRow {
                second_axis: row.second_axis,
                properties: sweep.properties.iter().enumerate().map(result).collect(),
            }
        });
        let matches_scenario = |fixed: AxisValue| fixed.axis.scenario_value(scenario) == Some(fixed.value);
        let main_row =
            job.rows.iter().find(|row| row.second_axis.is_some_and(matches_scenario)).unwrap_or(&job.rows[0]);
        let rows: Vec<EnvelopeRow> = rows.collect();
        let with_outcome = |outcomes: &[Outcome]| -> Vec<Property> {
            let results = rows.iter().flat_map(|row| &row.properties);
            let found = results.filter(|result| result.intervals.iter().any(|part| outcomes.contains(&part.outcome)));
            found.map(|result| result.property).collect()
        };
        let coverage =
            CoverageReport::of_search(&job.coverage, &sweep.plan, sweep.faults).with_ignored(sweep.ignored_settings());
        let conclusive = with_outcome(&[Outcome::Unknown]).is_empty()
            && properties::are_tested(&sweep.requested, &with_outcome(&[Outcome::Holds, Outcome::Violated]))
            && coverage.faults_not_fired.is_empty();
        Ok(EnvelopeReport {
            scenario: scenario.name.to_string(),
            title: scenario.title.clone(),
            lock: sweep.lock.name.to_string(),
            ttl: scenario.lock.ttl,
            axis: sweep.axis,
            from: *job.range.start(),
            to: *job.range.end(),
            points: job.rows.iter().map(|row| row.envelope.completed_points() as u64).sum(),
            rows,
            conclusive,
            coverage,
            thresholds: thresholds(sweep, main_row)?,
            bounds: job.bounds.clone(),
            stopped: job.stopped,
        })
    }

    /// Returns the results of all rows, grouped by property.
    pub fn by_property(&self) -> impl Iterator<Item = (Option<AxisValue>, &PropertyIntervals)> {
        let count = self.rows.first().map_or(0, |row| row.properties.len());
        (0..count).flat_map(|index| self.rows.iter().map(move |row| (row.second_axis, &row.properties[index])))
    }
}

fn thresholds(sweep: &Sweep, row: &Row) -> Result<Vec<Threshold>, Error> {
    let mut thresholds = Vec::new();
    for (index, &property) in sweep.properties.iter().enumerate() {
        for (&value, answers) in &row.answers {
            let Answer::Violated(found) = &answers[index] else { continue };
            let (scenario, search) = sweep.search_at(row.second_axis, value)?;
            let stored = StoredCounterexample::new(found, &scenario, search.plan(), &sweep.loaded);
            let counterexample = stored.report(property)?;
            thresholds.push(Threshold { property, value, second_axis: row.second_axis, counterexample });
            break;
        }
    }
    Ok(thresholds)
}
