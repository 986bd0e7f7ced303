//! `locklab envelope`: the edge between held and broken along a figure.

mod args;
pub use args::EnvelopeArguments;

mod inquiry;
mod json;
mod survey;
mod text;

use std::time::{Duration, Instant};

use locklab_core::i18n::Language;
use locklab_core::view::chart::{Piece, Strip, Strips, Tone, Unit};
use locklab_core::view::svg::StyleSheet;
use locklab_core::{explore::envelope::Outcome, tr};

use crate::error::{Ending, Failure};
use crate::input;
use crate::input::lock_file;
use crate::input::options::ChartFormat;
use crate::jobs::interrupt::Interrupt;
use crate::output::Output;
use crate::output::format;
use inquiry::Inquiry;
use survey::{Limits, Survey};

/// The width of a drawing in pixels.
const WIDTH: u64 = 1_000;

/// Decides every point and reports.
pub fn envelope(arguments: &EnvelopeArguments, language: Language) -> Result<Ending, Failure> {
    let format = format::wanted(arguments.format, arguments.output.as_deref())?;
    let interrupt = Interrupt::listen();
    let mut output = Output::to(arguments.output.as_deref())?;
    let (source, lock) = lock_file::settled_one(input::one(&arguments.file)?, arguments.lock.as_ref())?;
    let inquiry = Inquiry::new(arguments, &source, lock)?;
    let limits = Limits {
        until: Instant::now() + Duration::from_micros(arguments.budget.micros()),
        interrupt,
        memory: arguments.memory,
        language,
    };
    let survey = Survey::make(&inquiry, &limits)?;
    let report = match format {
        ChartFormat::Text => text::page(&survey, language),
        ChartFormat::Json => json::document(&survey),
        ChartFormat::Svg => chart(&survey, language).svg(language, WIDTH, StyleSheet::Inside),
    };
    output.write(&report)?;
    output.finish()?;
    Ok(if survey.is_decided() { Ending::AsExpected } else { Ending::NotAsExpected })
}

/// The strips of a survey: one a property, and in a map one for each value of the second figure.
fn chart(survey: &Survey<'_>, language: Language) -> Strips {
    let inquiry = survey.inquiry;
    let mut strips = Vec::new();
    for (place, property) in inquiry.properties.iter().enumerate() {
        let property = property.called();
        let property = property.in_language(language);
        for line in &survey.lines {
            let pieces = line.envelope.stretches(place).into_iter().map(|stretch| Piece {
                from: stretch.from,
                to: stretch.to,
                tone: match stretch.outcome {
                    Outcome::Held => Tone::Held,
                    Outcome::Broken => Tone::Broken,
                    Outcome::Unknown => Tone::Unknown,
                },
            });
            let row = line.second.map(|(axis, value)| axis.at(value).in_language(language).to_owned());
            strips.push(Strip::new(property.to_owned(), row, pieces.collect()));
        }
    }
    let title = tr!(
        "{title} ({lock}): {axis}",
        "{title}（{lock}）：{axis}",
        title = survey.title,
        lock = &*inquiry.lock.name,
        axis = inquiry.axis.title()
    );
    Strips {
        title: title.in_language(language).to_owned(),
        axis: inquiry.axis.title(),
        unit: if inquiry.axis.is_time() { Unit::Micros } else { Unit::Ppm },
        from: survey.range.0,
        to: survey.range.1,
        strips,
    }
}
