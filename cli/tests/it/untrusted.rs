//! Files and replay codes that are refused before any server is contacted.

use std::fs;

use crate::command::{GC_PAUSE, locklab, replay_code};

const NO_SERVER: &str = "redis://127.0.0.1:1";
const REDIS_LOCK: &str = "acquire:\n  SET {key} {token} NX -> OK: next, nil: retry\nrelease:\n  UNLINK {key}\n";

fn code_of_run(options: &[&str]) -> String {
    replay_code(&locklab(&[&["run", GC_PAUSE, "-v"], options].concat()))
}

#[test]
fn sql_is_parsed_even_if_no_simulated_run_reaches_it() {
    let statement = "SELECT 1; COPY locks TO PROGRAM 'true' -> *: next";
    let definition = format!("acquire:\n  BEGIN -> *: done, error: next\n  {statement}\nrelease:\n  COMMIT\n");
    let scenario = "title = 't'\nclient = [{ name = 'A', work = '1s' }]";
    let inline = format!("{scenario}\nlock.kind = 'mine'\nlock.definition = '''\n{definition}'''");
    let fault = "fault = [{ command = 'COPY locks TO STDOUT', at = '1s' }]";
    let with_fault = format!("{scenario}\nlock.kind = 'lock-row'\nservers.service = 'database'\n{fault}");
    let dir = tempfile::tempdir().unwrap();
    for (command, name, text, line) in [
        ("review", "mine.lock", definition, 3),
        ("run", "inline.toml", inline, 7),
        ("run", "fault.toml", with_fault, 5),
    ] {
        let file = dir.path().join(name);
        fs::write(&file, text).unwrap();
        let result = locklab(&[command, file.to_str().unwrap()]);
        assert_eq!(result.code, Some(2), "{name}: {}", result.stdout);
        assert!(result.stderr.contains("invalid or unsupported SQL"), "{}", result.stderr);
        assert!(result.stderr.contains(&format!("{name}:{line}:")), "{}", result.stderr);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_replay_code_with_its_own_commands_must_be_saved_to_run_on_an_external_server() {
    let dir = tempfile::tempdir().unwrap();
    let lock = dir.path().join("mine.lock");
    fs::write(&lock, REDIS_LOCK).unwrap();
    let embedded = code_of_run(&["--lock", lock.to_str().unwrap()]);
    let overridden = code_of_run(&["--set", "lock.kind=mine", "--set", &format!("lock.definition={REDIS_LOCK:?}")]);
    for code in [embedded, overridden] {
        let result = locklab(&["replay", &code, "--redis", NO_SERVER]);
        assert_eq!(result.code, Some(2), "{}", result.stderr);
        assert!(result.stderr.contains("-o scenario.toml"), "{}", result.stderr);
        let file = dir.path().join("scenario.toml");
        let file = file.to_str().unwrap();
        assert_eq!(locklab(&["replay", &code, "-o", file]).code, Some(0));
        assert!(fs::read_to_string(file).unwrap().contains("UNLINK {key}"));
        assert_eq!(locklab(&["run", file, "--lock", "mine", "--redis", NO_SERVER]).code, Some(3));
        fs::remove_file(file).unwrap();
    }
    let built_in = code_of_run(&["--lock", "token-lua", "--set", "ttl=5s"]);
    assert_eq!(locklab(&["replay", &built_in, "--redis", NO_SERVER]).code, Some(3));
}
