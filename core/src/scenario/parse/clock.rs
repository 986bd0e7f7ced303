//! Parses clock offsets and drift rates, in `[clocks]` and in faults.

use toml::de::DeTable;

use super::amount::{signed_ratio, signed_span};
use super::names::Names;
use crate::config::{Problems, Word, short, word};
use crate::history::Machine;
use crate::tr;

/// The maximum drift in parts per million. It keeps every clock moving forward.
const MOST_DRIFT: i64 = 500_000;

/// Parses `[clocks]`: `A = "+3s"`, `redis = "200ppm"`, or both in one string. Returns `(machine, offset in
/// microseconds, drift in ppm)` for each entry.
pub(super) fn clocks(table: &DeTable, names: &Names, problems: &mut Problems) -> Vec<(Machine, i64, i64)> {
    let mut clocks = Vec::new();
    for (key, value) in table {
        let machine = names.machine(&Word { text: key.get_ref(), at: key.span() }, problems);
        let Some(word) = word(value, problems) else { continue };
        let (mut ahead, mut ppm) = (0, 0);
        for part in word.text.split_whitespace() {
            let part = Word { text: part, at: word.at.clone() };
            if part.text.ends_with("ppm") || part.text.ends_with('%') {
                ppm = drift(&part, problems).unwrap_or(0);
            } else {
                ahead = step(&part, problems).unwrap_or(0);
            }
        }
        clocks.extend(machine.map(|machine| (machine, ahead, ppm)));
    }
    clocks
}

/// Parses a clock offset such as `-30s` into microseconds.
pub(super) fn step(word: &Word, problems: &mut Problems) -> Option<i64> {
    let by = signed_span(word.text);
    if by.is_none() {
        let given = short(word.text);
        problems
            .add(word.at.clone(), tr!("invalid clock offset \"{given}\"", "时钟偏移 \"{given}\" 无效", given))
            .allowed(tr!("\"+30s\" or \"-30s\", at most 365d", "\"+30s\" 或 \"-30s\"，最多 365d"));
    }
    by
}

/// Parses a drift rate such as `200ppm` or `-0.5%` into parts per million.
pub(super) fn drift(word: &Word, problems: &mut Problems) -> Option<i64> {
    let ppm = signed_ratio(word.text).filter(|ppm| ppm.abs() <= MOST_DRIFT);
    if ppm.is_none() {
        let given = short(word.text);
        problems
            .add(word.at.clone(), tr!("invalid clock drift \"{given}\"", "时钟漂移 \"{given}\" 无效", given))
            .allowed(tr!("\"200ppm\" or \"-0.5%\", at most 50%", "\"200ppm\" 或 \"-0.5%\"，最多 50%"));
    }
    ppm
}
//@ ahead offset
//@ problems diagnostics, word input, MOST_DRIFT MAX_DRIFT
