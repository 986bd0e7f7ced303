//! The positions of the keys among a Redis command's arguments.

use crate::wire::Bytes;

/// Where a command has its keys. The command's name is at position 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySpec {
    /// It names no key, though it may affect some, as `FLUSHALL` does.
    Keyless,
    /// The first position, the last (negative counts from the end) and the step, as in `COMMAND INFO`.
    Range(usize, isize, usize),
    /// The position of `numkeys`, and the step of the keys that follow it: `EVAL script numkeys key...`.
    Counted(usize, usize),
    /// `ZUNIONSTORE destination numkeys key...`.
    StoreCounted,
    /// `XREAD ... STREAMS key... id...`.
    Streams,
    /// Its options name more keys, or patterns of keys, as those of `SORT` do.
    Irregular,
}

impl KeySpec {
    /// Returns the positions in `args`, or `None` if they do not tell which keys the command affects.
    pub fn positions(self, args: &[Bytes]) -> Option<impl Iterator<Item = usize> + use<>> {
        let counted = |position: usize, step: usize| {
            let count: usize = args.get(position).and_then(|count| count.to_string_lossy().parse().ok()).unwrap_or(0);
            (position + 1..count.saturating_mul(step).saturating_add(position + 1), step)
        };
        let (range, step) = match self {
            KeySpec::Keyless | KeySpec::Irregular => return None,
            KeySpec::Range(first, last @ ..0, step) => (first..args.len().saturating_add_signed(last + 1), step),
            KeySpec::Range(first, last, step) => (first..last.unsigned_abs() + 1, step),
            KeySpec::Counted(position, step) => counted(position, step),
            KeySpec::StoreCounted => counted(2, 1),
            KeySpec::Streams => {
                let first = args.iter().position(|arg| arg.eq_ignore_ascii_case(b"STREAMS"))? + 1;
                (first..first.midpoint(args.len()), 1)
            }
        };
        let destination = (self == KeySpec::StoreCounted && args.len() > 1).then_some(1);
        Some(destination.into_iter().chain((range.start..range.end.min(args.len())).step_by(step)))
    }
}
