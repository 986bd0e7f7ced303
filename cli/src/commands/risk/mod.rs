//! `locklab risk`: how likely does it break, on somebody's own figures?

mod args;
pub use args::RiskArguments;

mod inquiry;
mod json;
mod sampling;
mod text;

use locklab_core::check::Property;
use locklab_core::explore::risk::{Drawn, Estimate, Tally, decades};
use locklab_core::i18n::Language;
use locklab_core::replay::{Change, ChoicesAddress};
use locklab_core::scenario;
use locklab_core::time::Span;
use locklab_core::tr;
use locklab_core::view::chart::{Curve, CurvePoint, Unit};
use locklab_core::view::svg::StyleSheet;

use crate::error::{Ending, Failure};
use crate::input;
use crate::input::lock_file;
use crate::input::options::ChartFormat;
use crate::jobs::interrupt::{Interrupt, Stop};
use crate::jobs::shard::Shard;
use crate::jobs::shard_file::{Partial, Work};
use crate::output::Output;
use crate::output::format;
use inquiry::{Inquiry, Question};
use locklab_core::api::{LoadedScenario as Stage, RunResult as Played};
use sampling::{Sample, Sampler};

/// The width of a drawing in pixels.
const WIDTH: u64 = 900;

/// What was found, ready to be told.
#[derive(Debug)]
struct Assessment {
    inquiry: Inquiry,
    /// What was seen in all.
    tally: Tally,
    /// After so many runs, the chance for each acquisition, property by property.
    steps: Vec<(u64, Vec<Estimate>)>,
    /// The chance for each acquisition at other leases, property by property.
    curve: Vec<(Span, Vec<Estimate>)>,
    /// A run that broke each property.
    examples: Vec<(Property, Played)>,
    /// Why the sample ended before its end, if it did.
    stopped: Option<Stop>,
}

/// Samples and reports.
pub fn risk(arguments: &RiskArguments, language: Language) -> Result<Ending, Failure> {
    let format = format::of_whole(arguments.format, arguments.output.as_deref(), arguments.shard)?;
    let interrupt = Interrupt::listen();
    let output = Output::to(arguments.output.as_deref())?;
    let (source, lock) = lock_file::settled_one(input::one(&arguments.file)?, arguments.lock.as_ref())?;
    let inquiry = Inquiry::new(Question::new(arguments, &source, lock)?)?;
    let sampler = Sampler {
        shard: arguments.shard.unwrap_or(Shard::WHOLE),
        threads: arguments.threads.map_or_else(processors, u64::from),
        interrupt,
    };
    let sample = sampler.sample(&inquiry, language);
    if let Some(shard) = arguments.shard {
        return Partial::new(Work::Risk, shard, inquiry.question, sample).write(output);
    }
    Assessment::new(inquiry, &sample)?.report(format, output, language)
}

/// Puts the shards of a sample together, and reports what one run would have reported.
pub fn merged(
    shards: &[Partial<Question, Sample>],
    format: ChartFormat,
    output: Output,
    language: Language,
) -> Result<Ending, Failure> {
    let inquiry = Inquiry::new(shards[0].question.clone())?;
    let sample = Sample::joined(shards.iter().map(|shard| &shard.found), &inquiry)?;
    Assessment::new(inquiry, &sample)?.report(format, output, language)
}

impl Assessment {
    fn new(inquiry: Inquiry, sample: &Sample) -> Result<Assessment, Failure> {
        let risk = &inquiry.risk;
        let places = 0..risk.properties().len();
        let mut tally = risk.tally();
        let mut steps = Vec::new();
        for look in &sample.looks {
            tally.add(look);
            let estimates: Vec<Estimate> = places.clone().map(|place| risk.of_an_acquisition(&tally, place)).collect();
            steps.push((tally.runs.iter().sum(), estimates));
        }
        let curve = inquiry.curve.iter().zip(&sample.curve).map(|((ttl, risk), tally)| {
            (*ttl, places.clone().map(|place| risk.of_an_acquisition(tally, place)).collect())
        });
        let mut curve: Vec<(Span, Vec<Estimate>)> = curve.collect();
        // The scenario's own lease is estimated already, from more runs.
        if let (Some((_, estimates)), false) = (steps.last(), curve.is_empty()) {
            curve.push((inquiry.stage.scenario.lock.ttl, estimates.clone()));
            curve.sort_by_key(|(ttl, _)| *ttl);
        }
        let mut examples = Vec::new();
        for (place, property) in risk.properties().iter().enumerate() {
            if let Some(first) = tally.first[place] {
                examples.push((*property, example(&inquiry, &risk.drawn(first))?));
            }
        }
        Ok(Assessment { inquiry, tally, steps, curve, examples, stopped: sample.stopped })
    }

    /// Tells it. All well means: the sample was played to its end.
    fn report(&self, format: ChartFormat, mut output: Output, language: Language) -> Result<Ending, Failure> {
        let report = match format {
            ChartFormat::Text => text::page(self, language),
            ChartFormat::Json => json::document(self),
            ChartFormat::Svg => self.chart(0, language).svg(language, WIDTH, StyleSheet::Inside),
        };
        output.write(&report)?;
        output.finish()?;
        Ok(if self.stopped.is_none() { Ending::AsExpected } else { Ending::NotAsExpected })
    }

    /// How many runs were played.
    fn runs(&self) -> u64 {
        self.tally.runs.iter().sum()
    }

    /// The curve of one property's chance against the lease.
    fn chart(&self, place: usize, language: Language) -> Curve {
        let property = self.inquiry.risk.properties()[place];
        let point = |(ttl, estimates): &(Span, Vec<Estimate>)| {
            let estimate = estimates[place];
            CurvePoint {
                at: ttl.0,
                height: estimate.probability.filter(|_| !estimate.is_vague()).map(decades),
                low: (estimate.low > 0.0).then(|| decades(estimate.low)),
                high: decades(estimate.most()),
                words: estimate.in_one_number(),
            }
        };
        let title = tr!(
            "{title} ({lock}): the chance for each acquisition that {property} breaks",
            "{title}（{lock}）：每次加锁破坏“{property}”的概率",
            title = self.inquiry.stage.scenario.title,
            lock = &*self.inquiry.lock.name,
            property = property.called()
        );
        Curve {
            title: title.in_language(language).to_owned(),
            axis: tr!("the time to live", "租约时长 ttl"),
            unit: Unit::Micros,
            points: self.curve.iter().map(point).collect(),
        }
    }
}

/// A run of the sample as an ordinary run of the changed scenario.
fn example(inquiry: &Inquiry, drawn: &Drawn) -> Result<Played, Failure> {
    let Inquiry { source, stage, lock, risk, .. } = inquiry;
    let mut changes = stage.overrides.clone();
    if let Some((least, most)) = drawn.latency {
        changes.push(Change { key: "network.latency".into(), value: format!("{least}..{most}") });
    }
    let faults = scenario::written_faults(&drawn.faults, &risk.plan().header);
    changes.push(Change { key: "fault".into(), value: faults });
    let choices = ChoicesAddress::Taken(drawn.taken.clone());
    Stage::new(source, changes, &[&lock.name])?.run(lock, choices).map_err(Failure::from)
}

fn processors() -> u64 {
    std::thread::available_parallelism().map_or(1, |count| count.get() as u64)
}
