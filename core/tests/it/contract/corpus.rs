//! Scores the review on public locks and bug reports. `cargo xtask corpus` prints the score.
//!
//! Each file in `core/tests/corpus` is a lock definition with these comments:
//!
//! ```text
//! # Source: https://...
//! # Options: --ttl 30s --nodes 3 --set token=fixed    (optional)
//! # Defects: no-owner-check:release, ...              (all of them, or `none`)
//! # Warnings: unreported-loss:renew                   (optional; others are not scored)
//! # Miss: why the review is still wrong               (optional)
//! ```

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use locklab_core::api::parse_overrides;
use locklab_core::review::{Extent, FindingClass, ReviewRequest};

use super::{assert_none, definition, keys, review};

fn header<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix("# ")?.strip_prefix(name)?.strip_prefix(':'))
}

fn expected(list: &str) -> BTreeSet<String> {
    list.split(',').map(str::trim).filter(|key| !["", "none"].contains(key)).map(str::to_owned).collect()
}

fn request(text: &str) -> ReviewRequest {
    let mut request = definition(text);
    for option in header(text, "Options").unwrap_or_default().split_whitespace().collect::<Vec<_>>().chunks(2) {
        match option {
            ["--ttl", ttl] => request.ttl = Some(ttl.parse().unwrap()),
            ["--nodes", nodes] => request.nodes = Some(nodes.parse().unwrap()),
            ["--set", setting] => request.overrides.extend(parse_overrides(&[(*setting).to_owned()]).unwrap()),
            other => panic!("unknown option {other:?}"),
        }
    }
    request
}

/// Returns the findings, unless they are the expected ones.
fn mismatch(text: &str) -> Option<String> {
    let report = review(&request(text), Extent::Coverage);
    let [defects, warnings] = [FindingClass::Defect, FindingClass::Warning].map(|class| keys(&report, class));
    let is_right = defects == expected(header(text, "Defects").expect("a Defects comment"))
        && warnings.is_superset(&expected(header(text, "Warnings").unwrap_or_default()));
    (!is_right).then(|| format!("defects {defects:?}, warnings {warnings:?}"))
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
#[expect(clippy::disallowed_methods, reason = "the test reads its inputs from files")]
fn every_lock_gets_its_expected_findings() {
    let files = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/corpus")).unwrap();
    let paths: BTreeSet<PathBuf> = files.map(|file| file.unwrap().path()).collect();
    let (mut right, mut surprises) = (0, Vec::new());
    for path in &paths {
        let text = fs::read_to_string(path).unwrap();
        let mismatch = mismatch(&text);
        right += usize::from(mismatch.is_none());
        if mismatch.is_some() != header(&text, "Miss").is_some() {
            surprises.push(format!("{}: {}", path.display(), mismatch.as_deref().unwrap_or("no longer a miss")));
        }
    }
    println!("{right} of {} right", paths.len());
    assert_none(surprises);
}
