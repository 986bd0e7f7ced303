//! Combines the moments of several incidents, each of which can begin at any event of the holder.

use locklab_history::choices::{ChoiceKind, Choices};
use locklab_history::time::Span;
use locklab_scenario::Fault;

/// The combinations to try in one test. A holder has about 15 events, so this covers two incidents.
const MAX_COMBINATIONS: usize = 400;

/// One incident at each of its possible moments.
type Moments = Vec<Vec<Fault>>;

/// Returns the faults of each run: the incidents back to back from each moment, and at each combination of moments. Too
/// many combinations are sampled.
pub(super) fn placements(incidents: &[Moments]) -> Vec<Vec<Fault>> {
    let incidents = Vec::from_iter(incidents.iter().filter(|moments| !moments.is_empty()));
    let [first, later @ ..] = &incidents[..] else { return Vec::new() };
    let mut runs = Vec::from_iter(first.iter().map(|start| back_to_back(start, later)));
    if later.is_empty() {
        return runs;
    }
    for indexes in combinations(&Vec::from_iter(incidents.iter().map(|moments| moments.len()))) {
        let chosen = Vec::from_iter(incidents.iter().zip(indexes).map(|(moments, index)| &moments[index]));
        // Faults that begin together are one incident, and are tested as such.
        let is_alone = |one: &&Vec<Fault>| chosen.iter().filter(|other| other[0].at == one[0].at).count() == 1;
        if chosen.iter().all(is_alone) {
            runs.push(chosen.into_iter().flatten().cloned().collect());
        }
    }
    runs
}

/// Begins each of the `later` incidents when the one before it ends. Nothing follows a crash.
fn back_to_back(first: &[Fault], later: &[&Moments]) -> Vec<Fault> {
    let (mut faults, mut at) = (Vec::new(), first[0].at.clone());
    for incident in [first].into_iter().chain(later.iter().map(|moments| &moments[0][..])) {
        faults.extend(incident.iter().map(|fault| Fault { kind: fault.kind.clone(), at: at.clone() }));
        if incident.iter().any(|fault| fault.kind.is_crash()) {
            break;
        }
        at.delay += incident.iter().filter_map(|fault| fault.kind.duration()).max().unwrap_or(Span::ZERO);
    }
    faults
}

/// Returns every list of one index below each of `counts`, or a fixed sample of them.
fn combinations(counts: &[usize]) -> Vec<Vec<usize>> {
    if counts.iter().copied().fold(1, usize::saturating_mul) > MAX_COMBINATIONS {
        let mut random = Choices::seeded(1);
        let mut pick = |count: &usize| random.choose(ChoiceKind::Delay, *count as u32) as usize;
        return (0..MAX_COMBINATIONS).map(|_| counts.iter().map(&mut pick).collect()).collect();
    }
    counts.iter().fold(vec![Vec::new()], |lists, count| {
        lists.iter().flat_map(|list| (0..*count).map(move |index| [list, &[index][..]].concat())).collect()
    })
}
