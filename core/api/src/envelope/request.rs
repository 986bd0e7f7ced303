//! The inputs of a parameter sweep, with their validation and defaults.

use locklab_checker::Property;
use locklab_locks::LockSpec;
use locklab_scenario::{Execution, IgnoreReason, IgnoredSetting, Scenario};
use locklab_search::envelope::{Axis, configure_point};
use locklab_search::{Arrivals, Bound, FaultModel, Search, SearchOptions, scenario_budget, scenario_durations};
use locklab_simulator::{FaultBudget, Plan};
use serde::{Deserialize, Serialize};

use super::{AxisValue, messages};
use crate::{Error, LoadedScenario, RunSpec, properties};

/// The number of intervals into which the initial grid divides the range, unless the request gives a step.
const DEFAULT_GRID_INTERVALS: u64 = 16;
/// The limit on the size of the initial grid. Each point costs a full search.
const MAX_GRID_POINTS: u64 = 10_000;
/// The limits on the values of a second parameter: both ends of its range are needed, and each value costs a sweep.
const MIN_ROWS: u64 = 2;
const MAX_ROWS: u64 = 100;

/// A request to find the thresholds along a parameter. Values are in microseconds, or in ppm for drift.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnvelopeRequest {
    /// The scenario and lock. The spec's choices are ignored.
    pub spec: RunSpec,
    /// The parameter to vary.
    pub axis: Axis,
    /// The lowest value. The default depends on the axis and the TTL.
    pub from: Option<u64>,
    /// The highest value. The default depends on the axis and the TTL.
    pub to: Option<u64>,
    /// The spacing of the initial grid. Defaults to 1/16 of the range.
    pub step: Option<u64>,
    /// A second parameter. The sweep is repeated for each of its values.
    pub second_axis: Option<SecondAxis>,
    /// The faults to inject at each point.
    pub faults: EnvelopeFaults,
    /// When the clients start. Scripted faults keep the scenario's start times.
    #[serde(default)]
    pub arrivals: Arrivals,
    /// The properties to check, or [`Property::defaults_for`] if empty.
    pub properties: Vec<Property>,
}

/// The second parameter of a two-dimensional envelope.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecondAxis {
    /// The parameter.
    pub axis: Axis,
    /// The inclusive range. Defaults to the axis's default range plus the scenario's own value.
    pub range: Option<(u64, u64)>,
    /// The number of evenly spaced values, clamped to `2..=100`.
    pub rows: u64,
}

/// The faults that a parameter sweep injects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EnvelopeFaults {
    /// One fault of the varied class or, if the axis is not a fault, the kinds and counts of the scenario's faults.
    Default,
    /// An explicit budget, which must include the varied class.
    Budget(FaultBudget),
    /// The scenario's faults at their scripted times.
    Scripted,
}

impl EnvelopeRequest {
    /// Creates a request with the default options.
    pub fn new(spec: RunSpec, axis: Axis) -> EnvelopeRequest {
        let faults = EnvelopeFaults::Default;
        EnvelopeRequest {
            spec,
            axis,
            from: None,
            to: None,
            step: None,
            second_axis: None,
            faults,
            arrivals: Arrivals::Free,
            properties: Vec::new(),
        }
    }
}

impl SecondAxis {
    /// The default for [`SecondAxis::rows`].
    pub const DEFAULT_ROWS: u64 = 9;

    /// Creates a second axis with the default values.
    pub fn new(axis: Axis) -> SecondAxis {
        SecondAxis { axis, range: None, rows: Self::DEFAULT_ROWS }
    }
}

/// A validated request, from which the search at any point can be built.
#[derive(Debug)]
pub(super) struct Sweep {
    pub loaded: LoadedScenario,
    pub lock: LockSpec,
    pub axis: Axis,
    pub properties: Vec<Property>,
    /// The properties that the user named.
    pub requested: Vec<Property>,
    pub plan: Plan,
    pub faults: FaultModel,
    arrivals: Arrivals,
}

impl Sweep {
    pub fn new(request: &EnvelopeRequest) -> Result<Sweep, Error> {
        let (loaded, lock) = request.spec.load()?;
        let searched = |budget| FaultModel::Searched(budget, scenario_durations(&loaded.scenario));
        let faults = match (request.faults, request.axis.fault_class()) {
            (EnvelopeFaults::Scripted, _) => FaultModel::Scripted,
            (EnvelopeFaults::Default, Some(class)) => searched(FaultBudget::default().with(class, 1)),
            (EnvelopeFaults::Default, None) => searched(scenario_budget(&loaded.scenario)?),
            (EnvelopeFaults::Budget(budget), Some(class)) if budget.count(class) == 0 => {
                return Err(messages::class_not_in_budget(&class.name()));
            }
            (EnvelopeFaults::Budget(budget), _) => searched(budget),
        };
        let plan = Plan::new(&loaded.scenario, &lock)?;
        let properties = properties::select(&request.properties, &Property::defaults_for(&plan.header));
        plan.check_decidable(&properties)?;
        let (axis, arrivals, requested) = (request.axis, request.arrivals, request.properties.clone());
        Ok(Sweep { loaded, lock, axis, properties, requested, plan, faults, arrivals })
    }

    /// Returns the settings that have no effect, including overrides of the times of faults that the search places.
    pub fn ignored_settings(&self) -> Vec<IgnoredSetting> {
        let mut ignored = self.loaded.ignored_settings(&self.lock, Execution::Search);
        let keys = self.loaded.overrides.iter().map(|setting| setting.key.clone());
        let times =
            keys.filter(|key| self.faults != FaultModel::Scripted && key.starts_with("fault.") && key.ends_with(".at"));
        ignored.extend(times.map(|setting| IgnoredSetting { setting, reason: IgnoreReason::ReplacedByJob }));
        ignored
    }

    /// Returns the initial grid as `(from, to, step)`.
    pub fn grid(&self, request: &EnvelopeRequest) -> Result<(u64, u64, u64), Error> {
        let (default_from, default_to) = self.axis.default_range(&self.plan);
        let from = request.from.unwrap_or_else(|| default_from.next_multiple_of(self.resolution(self.axis)));
        let to = request.to.unwrap_or(default_to);
        let width = range_width(from, to)?;
        let step = request.step.unwrap_or((width / DEFAULT_GRID_INTERVALS).max(1));
        if step == 0 || width / step > MAX_GRID_POINTS {
            return Err(messages::too_many_points(MAX_GRID_POINTS));
        }
        Ok((from, to, step))
    }

    /// Returns the value of the second parameter for each row, or a single `None` if there is no such parameter.
    pub fn rows(&self, second: Option<SecondAxis>) -> Result<Vec<Option<AxisValue>>, Error> {
        let Some(SecondAxis { axis, range, rows }) = second else { return Ok(vec![None]) };
        if axis == self.axis {
            return Err(messages::same_axis());
        }
        let (from, to) = range.unwrap_or_else(|| axis.default_range(&self.plan));
        let rows = rows.clamp(MIN_ROWS, MAX_ROWS);
        let step = range_width(from, to)? / (rows - 1);
        let resolution = self.resolution(axis);
        let mut values: Vec<u64> =
            (0..rows).map(|row| ((from + step * row) / resolution * resolution).max(from)).collect();
        if range.is_none() {
            values.extend(axis.scenario_value(&self.loaded.scenario));
        }
        values.sort_unstable();
        values.dedup();
        Ok(values.into_iter().map(|value| Some(AxisValue { axis, value })).collect())
    }

    /// Returns the smallest difference between two values of `axis` that the sweep distinguishes.
    pub fn resolution(&self, axis: Axis) -> u64 {
        axis.resolution_for(&self.loaded.scenario, |value| self.search(&[AxisValue { axis, value }]).is_ok())
    }

    /// Returns the bounds of the search at `value`, listing the swept parameter as varied instead of fixed.
    pub fn bounds(&self, value: u64) -> Result<Vec<Bound>, Error> {
        let (_, search) = self.search_at(None, value)?;
        let mut bounds = search.bounds();
        bounds.retain(
            |bound| !matches!(bound, Bound::FixedDuration(class, _) if Some(*class) == self.axis.fault_class()),
        );
        bounds.push(Bound::Varied(self.axis));
        Ok(bounds)
    }

    /// Builds the scenario and the search for one point of a row.
    pub fn search_at(&self, row: Option<AxisValue>, value: u64) -> Result<(Scenario, Search), Error> {
        self.search(&[row.as_slice(), &[AxisValue { axis: self.axis, value }]].concat())
    }

    /// Builds the scenario and the search with the given parameters fixed.
    pub fn search(&self, values: &[AxisValue]) -> Result<(Scenario, Search), Error> {
        let values: Vec<_> = values.iter().map(|fixed| (fixed.axis, fixed.value)).collect();
        let (faults, scenario) = configure_point(&values, self.faults, self.loaded.scenario.clone(), &self.plan)?;
        let search =
            Search::with_options(&scenario, &self.lock, SearchOptions::new(faults, self.arrivals), &self.properties)?;
        Ok((scenario, search))
    }
}

fn range_width(from: u64, to: u64) -> Result<u64, Error> {
    if from < to { Ok(to - from) } else { Err(messages::empty_range()) }
}
