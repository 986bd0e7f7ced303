//! The only source of nondeterminism in a run.
//!
//! At each choice point (a message delay, the order of simultaneous events, jitter, message loss) the simulator gets an
//! index from [`Choices`]. Index 0 is the default: the shortest delay, scenario order, no loss. The same interface
//! serves scripted runs, random runs, exhaustive search and replay.

use std::sync::Arc;

use rand::{Rng, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

/// The kind of a choice point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ChoiceLabel {
    /// The order of simultaneous events.
    Order,
    /// A message delay, in microseconds above the link's minimum.
    Delay,
    /// Whether a message is lost (1) or not (0).
    Loss,
    /// Whether a message arrives twice (1) or once (0).
    Duplicate,
    /// Retry jitter, in microseconds.
    Jitter,
    /// The node that a client contacts first.
    NodeOrder,
    /// The fault that a search injects at this point, if any.
    Fault,
    /// The duration of a fault that a search injected, as an index into the candidate durations.
    Length,
}

/// A non-default choice, recorded for replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Taken {
    /// The position of the choice point in the run, starting at 0.
    pub at: u32,
    /// The chosen index. Never 0.
    pub index: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Source {
    Default,
    Seeded(Box<Xoshiro256PlusPlus>),
    Sampled { generator: Box<Xoshiro256PlusPlus>, delays: Arc<[(u32, u32)]> },
    Swarm { generator: Box<Xoshiro256PlusPlus>, rates: Rates },
    Replayed { taken: Vec<Taken>, next: usize },
    Enumerated { answers: SmallVec<[u32; 4]>, asked: SmallVec<[Asked; 4]> },
}

/// The rates of non-default choices in a swarm run. A value of `n` means a probability of `1/n`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Rates {
    fault: u32,
    length: u32,
    order: u32,
}

/// A choice point that a search encountered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Asked {
    /// The kind of choice.
    pub label: ChoiceLabel,
    /// The number of alternatives.
    pub count: u32,
}

/// Resolves the choice points of a run and records the non-default choices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choices {
    source: Source,
    position: u32,
    taken: SmallVec<[Taken; 4]>,
}

impl Choices {
    /// Always chooses the default.
    pub fn scripted() -> Choices {
        Choices::from(Source::Default)
    }

    /// Chooses uniformly at random, using xoshiro256++.
    pub fn seeded(seed: u64) -> Choices {
        Choices::from(Source::Seeded(Box::new(Xoshiro256PlusPlus::seed_from_u64(seed))))
    }

    /// Like [`Choices::seeded`], but samples message delays from a piecewise linear distribution.
    ///
    /// `delays` holds ascending `(cumulative probability, index)` pairs, starting at probability 0. Probabilities are
    /// in units of 2^-32.
    pub fn sampled(seed: u64, delays: Arc<[(u32, u32)]>) -> Choices {
        Choices::from(Source::Sampled { generator: Box::new(Xoshiro256PlusPlus::seed_from_u64(seed)), delays })
    }

    /// Chooses randomly for one run of a swarm test. Each run first draws its own rates of fault injection, recovery
    /// and reordering, all powers of two.
    pub fn swarm(seed: u64, run: u64) -> Choices {
        let start = Xoshiro256PlusPlus::seed_from_u64(seed).random::<u64>().wrapping_add(run);
        let mut generator = Box::new(Xoshiro256PlusPlus::seed_from_u64(start));
        let mut rate = |max_exponent: u32| 2 << below(&mut generator, max_exponent);
        let rates = Rates { fault: rate(8), length: rate(6), order: rate(4) };
        Choices::from(Source::Swarm { generator, rates })
    }

    /// Replays recorded choices, which must be sorted by `at`. All other choice points get the default.
    pub fn replayed(taken: Vec<Taken>) -> Choices {
        Choices::from(Source::Replayed { taken, next: 0 })
    }

    /// Lets a search supply the choices through [`Choices::prepare`], and logs the choice points.
    pub fn enumerated() -> Choices {
        Choices::from(Source::Enumerated { answers: SmallVec::new(), asked: SmallVec::new() })
    }

    /// Queues the indexes for the next choice points of a search and clears the log. Later points get the default.
    pub fn prepare(&mut self, answers: &[u32]) {
        if let Source::Enumerated { answers: next, asked } = &mut self.source {
            next.clear();
            next.extend_from_slice(answers);
            asked.clear();
        }
    }

    /// Returns the choice points encountered since the last call to [`Choices::prepare`].
    pub fn asked(&self) -> &[Asked] {
        match &self.source {
            Source::Enumerated { asked, .. } => asked,
            Source::Default
            | Source::Seeded(_)
            | Source::Sampled { .. }
            | Source::Swarm { .. }
            | Source::Replayed { .. } => &[],
        }
    }

    /// Returns an index in `0..count`. A `count` below 2 is not a choice point and yields 0.
    ///
    /// Fault choices are not recorded, because a counterexample is replayed with its faults written into the scenario.
    pub fn choose(&mut self, label: ChoiceLabel, count: u32) -> u32 {
        if count < 2 {
            return 0;
        }
        let at = self.position;
        let counts = !matches!(label, ChoiceLabel::Fault | ChoiceLabel::Length);
        self.position += u32::from(counts);
        let index = match &mut self.source {
            Source::Default => 0,
            Source::Seeded(generator) => below(generator, count),
            Source::Swarm { generator, rates } => {
                let rate = match label {
                    ChoiceLabel::Fault => Some(rates.fault),
                    ChoiceLabel::Length => Some(rates.length),
                    ChoiceLabel::Order | ChoiceLabel::NodeOrder => Some(rates.order),
                    ChoiceLabel::Delay | ChoiceLabel::Jitter | ChoiceLabel::Loss | ChoiceLabel::Duplicate => None,
                };
                match rate {
                    None => below(generator, count),
                    Some(rate) if generator.random_ratio(1, rate) => 1 + below(generator, count - 1),
                    Some(_) => 0,
                }
            }
            Source::Sampled { generator, delays } if label == ChoiceLabel::Delay => {
                distributed(generator, delays).min(count - 1)
            }
            Source::Sampled { generator, .. } => below(generator, count),
            Source::Replayed { taken, next } => match taken.get(*next) {
                Some(choice) if choice.at == at => {
                    *next += 1;
                    choice.index.min(count - 1)
                }
                _ => 0,
            },
            Source::Enumerated { answers, asked } => {
                let index = answers.get(asked.len()).copied().unwrap_or(0);
                asked.push(Asked { label, count });
                index.min(count - 1)
            }
        };
        if index > 0 && counts {
            self.taken.push(Taken { at, index });
        }
        index
    }

    /// Takes the default at a choice point that a search has pruned. The point is still counted, so that positions
    /// match in a replay, which does not prune.
    pub fn pass(&mut self, count: u32) -> u32 {
        self.position += u32::from(count > 1);
        0
    }

    /// Returns the non-default choices made so far.
    pub fn taken(&self) -> &[Taken] {
        &self.taken
    }

    fn from(source: Source) -> Choices {
        Choices { source, position: 0, taken: SmallVec::new() }
    }
}

/// Samples `0..count`. The fixed-width type gives the same stream on wasm32 and on 64-bit targets.
fn below(generator: &mut Xoshiro256PlusPlus, count: u32) -> u32 {
    generator.random_range(0..u64::from(count)) as u32
}

/// Samples by inverse transform, interpolating linearly between the entries of `table`.
fn distributed(generator: &mut Xoshiro256PlusPlus, table: &[(u32, u32)]) -> u32 {
    let drawn: u32 = generator.random();
    let above = table.partition_point(|(probability, _)| *probability <= drawn);
    let Some((from, low)) = above.checked_sub(1).map(|index| table[index]) else { return 0 };
    let (to, high) = table.get(above).copied().unwrap_or((u32::MAX, low));
    let part = u64::from(drawn - from) * u64::from(high.saturating_sub(low)) / u64::from((to - from).max(1));
    low + part as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replay_of_what_a_seed_took_takes_the_same() {
        let mut seeded = Choices::seeded(7);
        let drawn: Vec<u32> = (1..200).map(|count| seeded.choose(ChoiceLabel::Delay, count % 7)).collect();
        let mut replayed = Choices::replayed(seeded.taken().to_vec());
        let repeated: Vec<u32> = (1..200).map(|count| replayed.choose(ChoiceLabel::Delay, count % 7)).collect();
        assert_eq!(drawn, repeated);
        assert_eq!(seeded.taken(), replayed.taken());
        assert!(drawn.iter().any(|index| *index > 0));
    }

    #[test]
    fn delays_follow_their_distribution() {
        // p50 = 10, p90 = 20, maximum = 1,000.
        let part = |tenths: u64| ((tenths << 32) / 10) as u32;
        let table: Arc<[(u32, u32)]> = vec![(0, 0), (part(5), 10), (part(9), 20), (u32::MAX, 1_000)].into();
        let mut choices = Choices::sampled(3, table);
        let drawn: Vec<u32> = (0..10_000).map(|_| choices.choose(ChoiceLabel::Delay, 1_001)).collect();
        let below = |limit| drawn.iter().filter(|index| **index < limit).count();
        assert!(below(10).abs_diff(5_000) < 200 && below(20).abs_diff(9_000) < 150, "{} {}", below(10), below(20));
        assert!(below(510).abs_diff(9_500) < 100 && below(1_000) == 10_000);
    }

    #[test]
    fn a_seed_means_the_same_numbers_for_ever() {
        let mut seeded = Choices::seeded(1);
        let drawn: Vec<u32> = (0..8).map(|_| seeded.choose(ChoiceLabel::Order, 1_000)).collect();
        assert_eq!(drawn, [811, 747, 100, 746, 184, 590, 986, 523]);
    }
}
//@ ChoiceLabel ChoiceKind, label kind, Length Duration, length duration, Taken Choice, taken recorded, Asked ChoicePoint, Choices.asked choice_points, asked choice_points, answers indexes, generator rng, counts is_recorded, pass skip, Choices.from new, distributed sample_cdf, drawn sample, a_replay_of_what_a_seed_took_takes_the_same replay_reproduces_seeded_choices, a_seed_means_the_same_numbers_for_ever seeded_stream_is_stable
