//! Fuzz tests for every parser of untrusted input.
//!
//! Random bytes rarely get past a parser's first check, so bolero generates and shrinks a list of edits to a valid
//! sample. A failure prints the `BOLERO_RANDOM_SEED` that reproduces it. `cargo xtask fuzz` runs more iterations.

mod history;
mod lesson;
mod lock_definition;
mod redis_commands;
mod replay_code;
mod scenario;

use std::time::Duration;

use bolero::{TypeGenerator, produce};

/// The number of mutated inputs per target. There is no time limit, so a slow machine tests just as many.
const ITERATIONS: usize = 1_000;

const BOUNDARY_NUMBERS: &[&str] = &[
    "0",
    "-1",
    "1",
    "255",
    "65536",
    "2147483648",
    "9223372036854775807",
    "-9223372036854775808",
    "18446744073709551616",
    "1e308",
    "nan",
    "0.0000000000000000001",
];

/// A mutation of the input. Indexes wrap around.
#[derive(Debug, TypeGenerator)]
enum Edit {
    InsertByte(u8),
    ReplaceByte(u8),
    Delete { length: u8 },
    Repeat { length: u8, times: u8 },
    InsertToken(usize),
    ReplaceNextNumber(usize),
    InsertLine { sample: usize, line: usize },
    Truncate,
}

/// Calls `test` with every sample and then with mutated samples. `dictionary` lists tokens of the input language.
fn fuzz(samples: &[Vec<u8>], dictionary: &[&str], test: fn(&[u8])) {
    assert!(!samples.is_empty());
    samples.iter().for_each(|sample| test(sample));
    bolero::check!()
        .with_iterations(ITERATIONS)
        .with_test_time(Duration::MAX)
        .with_generator((0..samples.len(), produce::<Vec<(usize, Edit)>>().with().len(1..=6_usize)))
        .for_each(|(sample, edits)| {
            let mut input = samples[*sample].clone();
            for (offset, edit) in edits {
                let tail = input.split_off(offset % (input.len() + 1));
                input.extend(edit.apply(&tail, samples, dictionary));
            }
            test(&input);
        });
}

impl Edit {
    /// Returns `input` with this edit applied at its start.
    fn apply(&self, input: &[u8], samples: &[Vec<u8>], dictionary: &[&str]) -> Vec<u8> {
        let clamp = |length: u8| usize::from(length % 16).min(input.len());
        let splice = |start: usize, end: usize, bytes: &[u8]| [&input[..start], bytes, &input[end..]].concat();
        match *self {
            Edit::InsertByte(byte) => splice(0, 0, &[byte]),
            Edit::ReplaceByte(byte) => splice(0, clamp(1), &[byte]),
            Edit::Delete { length } => splice(0, clamp(length), &[]),
            Edit::Repeat { length, times } => splice(0, 0, &input[..clamp(length)].repeat(times.into())),
            Edit::InsertToken(index) => splice(0, 0, pick(dictionary, index).as_bytes()),
            Edit::ReplaceNextNumber(index) => {
                let start = input.iter().position(u8::is_ascii_digit).unwrap_or(0);
                let digits = input[start..].iter().take_while(|byte| byte.is_ascii_digit()).count();
                splice(start, start + digits, pick(BOUNDARY_NUMBERS, index).as_bytes())
            }
            Edit::InsertLine { sample, line } => {
                let lines: Vec<&[u8]> = pick(samples, sample).split(|byte| *byte == b'\n').collect();
                let line_end = input.iter().position(|byte| *byte == b'\n').unwrap_or(input.len());
                splice(line_end, line_end, &[b"\n", *pick(&lines, line)].concat())
            }
            Edit::Truncate => Vec::new(),
        }
    }
}

fn pick<T>(items: &[T], index: usize) -> &T {
    &items[index % items.len()]
}
