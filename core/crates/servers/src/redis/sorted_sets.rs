//! Sorted set commands, which fair locks and semaphores use for wait queues and deadlines.

use std::cmp::Ordering;
use std::sync::Arc;

use locklab_history::wire::{Reply, Verb};

use super::call::{Args, Call, CommandResult};
use super::data::{Bytes, RedisValue, Score};
use super::error::CommandError;
use super::lists::range;
use super::number;
use super::version::Version;

type Members = Arc<Vec<(Score, Bytes)>>;

fn compare_members(a: &(Score, Bytes), b: &(Score, Bytes)) -> Ordering {
    let scores = a.0.value().partial_cmp(&b.0.value()).expect("a score is a number");
    scores.then_with(|| a.1.cmp(&b.1))
}

fn score_of(members: &Members, member: &[u8]) -> Option<Score> {
    members.iter().find(|(_, name)| name.as_slice() == member).map(|(score, _)| *score)
}

fn put(members: &mut Members, member: &[u8], score: Score) {
    let members = Arc::make_mut(members);
    let old = members.iter().position(|(_, name)| name.as_slice() == member);
    let name = old.map_or_else(|| Bytes::from(member), |index| members.remove(index).1);
    let item = (score, name);
    let index = members.partition_point(|other| compare_members(other, &item) == Ordering::Less);
    members.insert(index, item);
}

/// One bound of a range of scores.
struct Bound {
    score: f64,
    is_exclusive: bool,
}

impl Bound {
    fn parse(arg: &[u8]) -> Result<Bound, CommandError> {
        let (is_exclusive, number) = match arg {
            [b'(', number @ ..] => (true, number),
            number => (false, number),
        };
        // C's `strtod` skips leading whitespace and parses an empty string as 0.
        let number = number.trim_ascii_start();
        let score = if number.is_empty() { Some(0.0) } else { number::parse_double(number) };
        let score = score.ok_or("ERR min or max is not a float")?;
        Ok(Bound { score, is_exclusive })
    }
}

/// Returns the index range of the members whose scores lie between two bounds.
fn range_by_score(members: &Members, low: &Bound, high: &Bound) -> std::ops::Range<usize> {
    let below = |score: f64| score < low.score || (low.is_exclusive && score == low.score);
    let within = |score: f64| score < high.score || (!high.is_exclusive && score == high.score);
    let start = members.partition_point(|(score, _)| below(score.value()));
    let end = members.partition_point(|(score, _)| within(score.value()));
    start..end.max(start)
}

/// The NX, XX, GT, LT, CH and INCR options of ZADD.
#[derive(Default)]
struct Options {
    only_new: bool,
    only_existing: bool,
    only_greater: bool,
    only_less: bool,
    counts_changes: bool,
    increments: bool,
}

impl Options {
    /// Parses the leading options and returns the remaining arguments.
    fn parse<'a>(args: Args<'a>) -> (Options, Args<'a>) {
        let mut options = Options::default();
        for (index, arg) in args.iter().enumerate() {
            match arg.to_ascii_uppercase().as_slice() {
                b"NX" => options.only_new = true,
                b"XX" => options.only_existing = true,
                b"GT" => options.only_greater = true,
                b"LT" => options.only_less = true,
                b"CH" => options.counts_changes = true,
                b"INCR" => options.increments = true,
                _ => return (options, &args[index..]),
            }
        }
        (options, &[])
    }

    fn check(&self, pairs: usize) -> Result<(), CommandError> {
        if self.only_new && self.only_existing {
            return Err("ERR XX and NX options at the same time are not compatible".into());
        }
        let exclusive_options = [self.only_new, self.only_greater, self.only_less];
        if exclusive_options.into_iter().filter(|is_set| *is_set).count() > 1 {
            return Err("ERR GT, LT, and/or NX options at the same time are not compatible".into());
        }
        if self.increments && pairs > 1 {
            return Err("ERR INCR option supports a single increment-element pair".into());
        }
        Ok(())
    }

    /// Returns the member's new score, or `None` if an option prevents the update.
    fn new_score(&self, old: Option<Score>, given: f64) -> Result<Option<Score>, CommandError> {
        let Some(old) = old.map(Score::value) else {
            return Ok(if self.only_existing { None } else { Score::new(given) });
        };
        if self.only_new {
            return Ok(None);
        }
        let new = if self.increments { old + given } else { given };
        let Some(score) = Score::new(new) else { return Err("ERR resulting score is not a number (NaN)".into()) };
        let is_skipped = (self.only_greater && new <= old) || (self.only_less && new >= old);
        Ok(if is_skipped { None } else { Some(score) })
    }
}

impl Call<'_> {
    /// Returns the sorted set at `key`, or an empty one if the key is missing.
    fn sorted_set(&mut self, key: &[u8]) -> Result<Members, CommandError> {
        match self.entry(key).map(|entry| &entry.value) {
            None => Ok(Members::default()),
            Some(RedisValue::SortedSet(members)) => Ok(members.clone()),
            Some(_) => Err(CommandError::WRONG_TYPE),
        }
    }

    fn store_sorted_set(&mut self, members: Members, args: Args<'_>) {
        let slot = self.lookup(&args[1]);
        self.store(slot, &args[1], RedisValue::SortedSet(members), args);
    }

    pub(super) fn zadd(&mut self, args: Args<'_>) -> CommandResult {
        let (options, pairs) = Options::parse(&args[2..]);
        if pairs.is_empty() || pairs.len() % 2 == 1 {
            return Err(CommandError::SYNTAX);
        }
        options.check(pairs.len() / 2)?;
        self.add_scores(options, pairs, args)
    }

    pub(super) fn zincrby(&mut self, args: Args<'_>) -> CommandResult {
        self.add_scores(Options { increments: true, ..Options::default() }, &args[2..], args)
    }

    fn add_scores(&mut self, options: Options, pairs: Args<'_>, args: Args<'_>) -> CommandResult {
        let scores = pairs.chunks_exact(2).map(|pair| number::parse_double(&pair[0]).ok_or(CommandError::NOT_FLOAT));
        let scores: Vec<f64> = scores.collect::<Result<_, _>>()?;
        let mut members = self.sorted_set(&args[1])?;
        let (mut added, mut updated, mut last_score) = (0, 0, None);
        // An error stops the command, but the members that were set before it are kept.
        let mut failure = None;
        for (given, pair) in scores.into_iter().zip(pairs.chunks_exact(2)) {
            let old = score_of(&members, &pair[1]);
            let score = match options.new_score(old, given) {
                Ok(score) => score,
                Err(error) => {
                    failure = Some(error);
                    break;
                }
            };
            last_score = score;
            let Some(score) = score else { continue };
            if old.is_none_or(|old| old.value() != score.value()) {
                put(&mut members, &pair[1], score);
                match old {
                    Some(_) => updated += 1,
                    None => added += 1,
                }
            }
        }
        if added + updated > 0 {
            self.store_sorted_set(members, args);
        }
        if let Some(error) = failure {
            return Err(error);
        }
        Ok(match options.increments {
            true => last_score.map_or(Reply::Nil, |score| score_reply(self.version(), score)),
            false => Reply::Integer(added + if options.counts_changes { updated } else { 0 }),
        })
    }

    pub(super) fn zrem(&mut self, args: Args<'_>) -> CommandResult {
        let mut members = self.sorted_set(&args[1])?;
        let before = members.len();
        Arc::make_mut(&mut members).retain(|(_, name)| !args[2..].iter().any(|arg| name.as_slice() == &**arg));
        let removed = before - members.len();
        if removed > 0 {
            self.store_sorted_set(members, args);
        }
        Ok(Reply::Integer(removed as i64))
    }

    pub(super) fn zcard(&mut self, args: Args<'_>) -> CommandResult {
        Ok(Reply::Integer(self.sorted_set(&args[1])?.len() as i64))
    }

    pub(super) fn zscore(&mut self, args: Args<'_>) -> CommandResult {
        let members = self.sorted_set(&args[1])?;
        Ok(score_of(&members, &args[2]).map_or(Reply::Nil, |score| score_reply(self.version(), score)))
    }

    pub(super) fn zrank(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let with_score = match &args[3..] {
            [] => false,
            [option] if option.eq_ignore_ascii_case(b"WITHSCORE") => true,
            _ => return Err(CommandError::SYNTAX),
        };
        let members = self.sorted_set(&args[1])?;
        let rank = members.iter().position(|(_, name)| name.as_slice() == &*args[2]);
        let Some(index) = rank else { return Ok(if with_score { Reply::NilArray } else { Reply::Nil }) };
        let rank = Reply::Integer(if verb == Verb::Zrank { index } else { members.len() - 1 - index } as i64);
        Ok(if with_score { Reply::Array(vec![rank, score_reply(self.version(), members[index].0)]) } else { rank })
    }

    pub(super) fn zcount(&mut self, args: Args<'_>) -> CommandResult {
        let (low, high) = (Bound::parse(&args[2])?, Bound::parse(&args[3])?);
        let members = self.sorted_set(&args[1])?;
        Ok(Reply::Integer(range_by_score(&members, &low, &high).len() as i64))
    }

    pub(super) fn zrange(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        /// The offset and count of a LIMIT option that selects everything.
        const NO_LIMIT: (i64, i64) = (0, -1);
        let mut by_score = matches!(verb, Verb::Zrangebyscore | Verb::Zrevrangebyscore);
        let mut reversed = matches!(verb, Verb::Zrevrange | Verb::Zrevrangebyscore);
        let (mut with_scores, mut limit) = (false, None);
        let mut rest = args[4..].iter();
        while let Some(arg) = rest.next() {
            match arg.to_ascii_uppercase().as_slice() {
                b"WITHSCORES" => with_scores = true,
                b"LIMIT" if rest.len() >= 2 => {
                    let mut next =
                        || rest.next().and_then(|arg| number::parse_integer(arg)).ok_or(CommandError::NOT_INTEGER);
                    limit = Some((next()?, next()?));
                }
                b"REV" if verb == Verb::Zrange => reversed = true,
                b"BYSCORE" if verb == Verb::Zrange => by_score = true,
                b"BYLEX" if verb == Verb::Zrange => return Err(CommandError::unsupported("ERR BYLEX is not modelled")),
                _ => return Err(CommandError::SYNTAX),
            }
        }
        if limit.is_some_and(|limit| limit != NO_LIMIT) && !by_score {
            return Err("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX".into());
        }
        let mut picked: Vec<(Score, Bytes)> = if by_score {
            let (low, high) = if reversed { (&args[3], &args[2]) } else { (&args[2], &args[3]) };
            let (low, high) = (Bound::parse(low)?, Bound::parse(high)?);
            let members = self.sorted_set(&args[1])?;
            members[range_by_score(&members, &low, &high)].to_vec()
        } else {
            let start = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
            let end = number::parse_integer(&args[3]).ok_or(CommandError::NOT_INTEGER)?;
            let members = self.sorted_set(&args[1])?;
            let part = range(start, end, members.len());
            // With REV, the ranks count from the highest score.
            let part = if reversed { members.len() - part.end..members.len() - part.start } else { part };
            members[part].to_vec()
        };
        if reversed {
            picked.reverse();
        }
        let (offset, count) = limit.unwrap_or(NO_LIMIT);
        // A negative offset returns nothing, and a negative count returns everything.
        let skipped = usize::try_from(offset).unwrap_or(usize::MAX);
        let max = usize::try_from(count).unwrap_or(usize::MAX);
        Ok(members_reply(self.version(), picked.into_iter().skip(skipped).take(max), with_scores))
    }

    pub(super) fn zremrange(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let members;
        let to_remove = if verb == Verb::Zremrangebyrank {
            let start = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
            let end = number::parse_integer(&args[3]).ok_or(CommandError::NOT_INTEGER)?;
            members = self.sorted_set(&args[1])?;
            range(start, end, members.len())
        } else {
            let (low, high) = (Bound::parse(&args[2])?, Bound::parse(&args[3])?);
            members = self.sorted_set(&args[1])?;
            range_by_score(&members, &low, &high)
        };
        let removed = to_remove.len();
        if removed > 0 {
            let mut members = members;
            Arc::make_mut(&mut members).drain(to_remove);
            self.store_sorted_set(members, args);
        }
        Ok(Reply::Integer(removed as i64))
    }

    pub(super) fn zpop(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let count = match args {
            [_, _] => 1,
            [_, _, count] => {
                number::parse_integer(count).filter(|count| *count >= 0).ok_or(CommandError::NOT_POSITIVE)?
            }
            _ => return Err(CommandError::SYNTAX),
        };
        let mut members = self.sorted_set(&args[1])?;
        let max = (count as usize).min(members.len());
        let to_remove = if verb == Verb::Zpopmin { 0..max } else { members.len() - max..members.len() };
        let mut picked: Vec<(Score, Bytes)> = members[to_remove.clone()].to_vec();
        if verb == Verb::Zpopmax {
            picked.reverse();
        }
        if max > 0 {
            Arc::make_mut(&mut members).drain(to_remove);
            self.store_sorted_set(members, args);
        }
        Ok(members_reply(self.version(), picked.into_iter(), true))
    }
}

fn score_reply(version: Version, score: Score) -> Reply {
    Reply::bulk(number::format_for(version, score.value()))
}

/// Builds a flat array of members, optionally interleaved with their scores.
fn members_reply(version: Version, members: impl Iterator<Item = (Score, Bytes)>, with_scores: bool) -> Reply {
    let items =
        members.flat_map(|(score, name)| [Some(Reply::bulk(&*name)), with_scores.then(|| score_reply(version, score))]);
    Reply::Array(items.flatten().collect())
}
