//! Playing a comparison: as many cells at once as there are processors, with a bar on a terminal.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use locklab_core::compare::{Cell, Cost, Found, Witness};
use locklab_core::i18n::Language;
use locklab_core::locks::Kind;
use locklab_core::replay::{Change, ChoicesAddress};
use locklab_core::scenario::library;
use locklab_core::tr;

use super::inquiry::Inquiry;
use super::matrix::{Entry, Matrix, Opened, Row};
use crate::error::Failure;
use crate::jobs::interrupt::{Interrupt, Stop};
use crate::jobs::shard::Shard;
use crate::output::progress::ProgressLine;
use crate::output::report;
use locklab_core::api::LoadedScenario as Stage;
use locklab_core::api::ScenarioSource as Source;

/// Plays a share of the cells; each comes with its place, and with nothing where the end was asked for before. What is found does not depend on the number of processors.
pub fn play(cells: &[Cell], shard: Shard, interrupt: &Interrupt, language: Language) -> Vec<(usize, Option<Found>)> {
    let places: Vec<usize> = shard.pieces(cells.len()).collect();
    let line = ProgressLine::counting(places.len() as u64, &tr!("cells", "格"), language);
    let found = at_once(&places, |place| {
        let found = (!interrupt.is_asked()).then(|| cells[*place].play());
        line.advance(1);
        found
    });
    places.into_iter().zip(found).collect()
}

/// What was found in rows and columns, with the witnesses played again where they are wanted.
pub fn matrix(
    inquiry: &Inquiry,
    found: Vec<Option<Found>>,
    stopped: Option<Stop>,
    witnesses: bool,
    language: Language,
) -> Result<Matrix, Failure> {
    let rows = inquiry.mechanisms.iter().flat_map(|mechanism| inquiry.threats.iter().map(move |_| mechanism));
    let cells: Vec<_> = rows.zip(&found).collect();
    let opened = at_once(&cells, |(mechanism, found)| {
        let witness = found.as_ref().filter(|_| witnesses).and_then(|found| found.witness.as_ref());
        witness.map(|witness| open(witness, mechanism.lock, language)).transpose()
    });
    let threats = inquiry.threats.iter().cycle();
    let entries = threats
        .zip(found)
        .zip(opened)
        .map(|((threat, found), opened)| Ok(Entry { threat: *threat, found, opened: opened? }));
    let mut entries = entries.collect::<Result<Vec<_>, Failure>>()?.into_iter();
    let rows = inquiry.mechanisms.iter().map(|mechanism| Row {
        mechanism: *mechanism,
        cost: Cost::of(mechanism).ok(),
        entries: entries.by_ref().take(inquiry.threats.len()).collect(),
    });
    Ok(Matrix { rows: rows.collect(), threats: inquiry.threats.clone(), stopped })
}

/// Plays a witness again, as an ordinary run of a changed scenario.
fn open(witness: &Witness, lock: &Kind, language: Language) -> Result<Opened, Failure> {
    let scene = library::find(witness.scenario).expect("the scenes are built in");
    let changes = witness.changes.iter().map(|(key, value)| Change { key: key.clone(), value: value.clone() });
    let scene = Source::new(scene.name, scene.text).with_lock(lock)?;
    let stage = Stage::new(&scene, changes.collect(), &[&lock.name])?;
    let played = stage.run(lock, ChoicesAddress::Defaults)?;
    let cause =
        played.checked().map_or(Vec::new(), |judged| locklab_core::explain::explain(&judged.history, &judged.report));
    let address = played.replay_code().map(|address| address.to_string()).unwrap_or_default();
    Ok(Opened { address, cause, story: report::story(&played, language) })
}

/// Does something with each, on all processors. The last come first: the cells with many servers, which take longest.
fn at_once<T: Sync, U: Send>(all: &[T], act: impl Fn(&T) -> U + Sync) -> Vec<U> {
    let left = AtomicUsize::new(all.len());
    let done: Mutex<Vec<Option<U>>> = Mutex::new(all.iter().map(|_| None).collect());
    let work = || {
        while let Some(index) = take(&left) {
            let result = act(&all[index]);
            done.lock().expect("no thread panics")[index] = Some(result);
        }
    };
    thread::scope(|scope| {
        let processors = thread::available_parallelism().map_or(1, usize::from).min(all.len());
        (1..processors).for_each(|_| drop(scope.spawn(work)));
        work();
    });
    let done = done.into_inner().expect("no thread panics");
    done.into_iter().map(|result| result.expect("all were taken")).collect()
}

/// The next that nobody has taken, from the end.
fn take(left: &AtomicUsize) -> Option<usize> {
    left.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1)).ok().map(|left| left - 1)
}
