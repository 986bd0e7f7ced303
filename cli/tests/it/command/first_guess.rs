//! Tests that a newcomer's natural guess either works, or prints the command that does.

use tempfile::TempDir;

use super::{command, workspace};

/// An empty working directory.
struct Folder(TempDir);

impl Folder {
    fn new() -> Folder {
        Folder(TempDir::new().unwrap())
    }

    /// Runs a command line, and returns its exit code, stdout and stderr.
    fn run(&self, line: &str) -> (Option<i32>, String, String) {
        let output = command(&line.split(' ').collect::<Vec<_>>()).current_dir(&self.0).output().unwrap();
        (output.status.code(), String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
    }

    fn assert_works(&self, line: &str, expected: &str) {
        let (code, stdout, stderr) = self.run(line);
        assert!(matches!(code, Some(0 | 1)) && stdout.contains(expected), "{line}: {code:?}\n{stdout}{stderr}");
    }

    fn assert_hints(&self, line: &str, hint: &str) {
        let (code, stdout, stderr) = self.run(line);
        assert_eq!((code, stdout.as_str(), stderr.lines().count()), (Some(2), "", 2), "{line}\n{stderr}");
        assert!(stderr.contains(hint), "{line}\n{stderr}");
    }

    fn copy(&self, source: &str, name: &str) {
        let target = self.0.path().join(name);
        std::fs::create_dir_all(target.parent().unwrap()).unwrap();
        std::fs::copy(workspace().join(source), target).unwrap();
    }
}

#[test]
fn help_is_a_command() {
    let folder = Folder::new();
    folder.assert_works("help", "Start here:");
    folder.assert_works("help lease", "time to live");
    folder.assert_works("help run", "locklab run v3");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_verb_takes_a_lock() {
    let folder = Folder::new();
    folder.assert_works("run v3", "(release/del-after-long-work)");
    folder.assert_works("explore v3 --property mutual-exclusion", "with v3 SET NX EX");
    folder.assert_works("compare v3 --faults pause", "data corrupted");
    folder.assert_works("compare v3 v4 --faults pause", "v3 SET NX EX    unsafe\nv4 Lua release  unsafe");
    folder.assert_works("compare redlock etcd --faults long-work", "etcd");
    folder.assert_works("review --lock v4 --faults alone", "v4 Lua release");
    folder.copy("docs/examples/our-lock.lock", "our.lock");
    folder.assert_works("compare our.lock --faults pause", "data corrupted");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn review_takes_a_design() {
    let folder = Folder::new();
    folder.copy("docs/examples/orders.toml", "orders.toml");
    folder.assert_works("review orders.toml", "At risk");
}

#[test]
fn run_takes_a_short_name_or_a_folder() {
    let folder = Folder::new();
    folder.assert_works("run gc-pause", "(expiry/gc-pause)");
    folder.assert_works("run get-then-del", "/get-then-del)");
    folder.copy("scenarios/expiry/gc-pause.toml", "ours/first.toml");
    folder.copy("scenarios/expiry/short-pause.toml", "ours/second.toml");
    folder.assert_works("run ours", "first");
    folder.assert_works("run ours", "second");
}

#[test]
fn each_of_several_locks_means_the_scenario_that_it_means_alone() {
    let folder = Folder::new();
    let (_, report, _) = folder.run("run v1 v4 v5+version");
    let runs = report.lines().take_while(|line| !line.is_empty()).filter_map(|line| line.split_whitespace().nth(1));
    assert_eq!(
        Vec::from_iter(runs),
        ["crash/holder-crash", "expiry/work-exceeds-ttl", "renewal/pause-suspends-watchdog"]
    );
    folder.assert_works("run v4 --lock watchdog", "(expiry/work-exceeds-ttl), with v5");
    assert!(folder.run("run v1 vs v4").2.contains("locklab compare setnx-del token-lua"));
    folder.assert_works("run v1 vs v4", "with 1 of 2 locks");
    folder.assert_works("run --lock v1,v4", "with 1 of 2 locks");
}

#[test]
fn a_starter_leads_to_its_command() {
    let folder = Folder::new();
    folder.assert_works("init scenario", "Wrote scenario.toml");
    folder.assert_works("run scenario.toml", "locklab review scenario.toml");
    folder.assert_works("compare scenario.toml v5 --faults pause", "Your design is unsafe under GC pause");
    folder.assert_hints("review scenario.toml --lock v3,v4", "locklab compare scenario.toml");
    folder.assert_hints("run v3 -o report.toml --format text", "cannot be written as a .toml file");
    folder.assert_hints("init python --lock redisson", "edit the file");
    folder.assert_works("init scenario etcd.toml --lock etcd", "Wrote etcd.toml");
    folder.assert_works("run etcd.toml", "with etcd");
    folder.assert_works("init lock", "locklab review my.lock");
    folder.assert_works("init python ours", "adapter.py");
    folder.assert_hints("review ours/adapter.py", "locklab review --exec 'python3 ours/adapter.py'");
}

#[test]
fn explain_knows_the_glossary() {
    let folder = Folder::new();
    folder.assert_works("explain lease", "time to live");
    folder.assert_works("explain guard", "check on each write");
    folder.assert_works("explain trial", "one test case");
    folder.assert_works("explain inherent", "inherent limit");
    folder.assert_works("explain 看门狗", "renews the lease");
}

#[test]
fn a_file_has_the_run_that_the_text_shows_in_the_format_of_its_name() {
    let folder = Folder::new();
    folder.assert_works("run gc-pause -o x.html", "with v4 Lua release");
    let html = std::fs::read_to_string(folder.0.path().join("x.html")).unwrap();
    assert!(html.contains("<svg") && html.contains("with v4 Lua release"), "{html}");
    for name in ["x.png", "x.pdf"] {
        folder.assert_hints(&format!("run gc-pause -o {name}"), "use -o x.");
        assert!(!folder.0.path().join(name).exists());
    }
}

#[test]
fn the_pause_the_work_and_the_ttl_can_be_changed() {
    let folder = Folder::new();
    folder.assert_works("run gc-pause --set pause=5s", "PAUSED for 5s");
    folder.assert_works("run gc-pause --set work=5s -v", "works for 5s");
    folder.assert_works("run gc-pause --ttl 30s", "PX 30000");
}

#[test]
fn a_mistyped_command_or_flag_gets_the_nearest_name() {
    let folder = Folder::new();
    folder.assert_hints("ls", "did you mean \"list\"?");
    folder.assert_hints("reveiw v4", "did you mean \"review\"?");
    folder.assert_hints("run gc-pause --locks v4", "did you mean \"--lock\"?");
    folder.assert_hints("run gc-pause --clients 3", "locklab explore --clients");
    folder.assert_hints("explore gc-pause --fix", "locklab run --fix");
    folder.assert_hints("audit --exec true", "did you mean \"--app\"?");
    folder.assert_hints("audit --redis redis://127.0.0.1:1 --timeout=1s", "did you mean \"--duration\"?");
    folder.assert_hints("gc-pause --ttl 5s", "use: locklab run gc-pause --ttl 5s");
}

#[test]
fn an_unknown_flag_gets_the_usage_and_no_guess() {
    for line in ["run gc-pause --pause 500", "run gc-pause --users 1"] {
        let (code, _, stderr) = Folder::new().run(line);
        assert!(code == Some(2) && stderr.contains("hint: usage: locklab run"), "{stderr}");
    }
}

#[test]
fn a_number_without_a_unit_gets_all_the_units() {
    let flags =
        ["run v4 --ttl ", "compare --work ", "explore v4 --timeout ", "compare --set ttl=", "review v4 --set retry="];
    let keys = ["ttl", "pause", "wait", "latency", "clocks.A", "fault.1.at", "A.steps", "renew_every"];
    let settings = keys.map(|key| format!("run gc-pause --lock watchdog --set {key}="));
    for start in flags.into_iter().chain(settings.iter().map(String::as_str)) {
        let (code, _, stderr) = Folder::new().run(&format!("{start}3600"));
        assert!(code == Some(2) && stderr.contains("us, ms, s, m, h"), "{start}\n{stderr}");
    }
}

#[test]
fn a_usage_error_shows_no_password() {
    for line in [
        "doctor redis://:sesame@127.0.0.1:1",
        "audit redis://:sesame@127.0.0.1:1",
        "run gc-pause --password=sesame",
        "gc-pause --redis=redis://:sesame@localhost",
    ] {
        let (code, _, stderr) = Folder::new().run(line);
        assert!(code == Some(2) && !stderr.contains("sesame"), "{stderr}");
    }
}

#[test]
fn a_description_in_place_of_a_name_gets_the_commands_that_match_it() {
    for (line, command) in [
        ("run full-gc --ttl 30s", "locklab run expiry/gc-pause --ttl 30s"),
        ("run 主从切换 --lock redisson", "before-replication --lock redisson"),
        ("compare --lock zk,postgres", "zk,advisory-lock"),
        ("compare postgres", "locklab compare advisory-lock"),
        ("compare zk mysql", "locklab compare zk for-update"),
        ("explain RLock.tryLock", "locklab explain redisson"),
        ("explain 看门狗续期", "locklab explain watchdog"),
    ] {
        let (code, _, stderr) = Folder::new().run(line);
        assert!(code == Some(2) && stderr.contains(command), "{line}\n{stderr}");
    }
}

#[test]
fn a_hint_follows_the_meaning_of_a_word() {
    let folder = Folder::new();
    folder.assert_works("list 锁", "token-lua");
    folder.assert_hints("compare v4 -o x.xlsx", "-o x.csv");
    folder.copy("LICENSE-MIT", "Orders.java");
    folder.assert_hints("review Orders.java", "locklab init java");
    assert!(!folder.run("audit missing.txt --duration 2s").2.contains("--draft"));
    assert_eq!(folder.run("audit missing.txt --draft drafts").0, Some(2));
    assert!(!folder.0.path().join("drafts").exists());
}

#[test]
fn a_flag_is_neither_dropped_from_a_hint_nor_ignored() {
    let folder = Folder::new();
    folder.run("init");
    folder.assert_works("run scenario.toml --lock v1 --work 1s", "review scenario.toml --lock setnx-del --set work=1s");
    folder.assert_hints("review v3 v4 --faults pause", "locklab compare v3 v4 --faults pause");
    folder.assert_hints("run gc-pause -o a.html -o a.svg --format json", "--format is for one file");
    assert_eq!(folder.run("run gc-pause --lock v4 --nodes 3").0, Some(2));
    assert_eq!(folder.run("review v4 --faults alone --server-binary nope").0, Some(2));
}

#[test]
fn a_report_says_which_lock_it_means() {
    let folder = Folder::new();
    folder.copy("docs/examples/our-lock.lock", "old/my.lock");
    folder.copy("docs/examples/our-lock.lock", "new/my.lock");
    folder.assert_works("run gc-pause --lock old/my.lock,new/my.lock", "new/my.lock");
    let (code, _, stderr) = folder.run("run gc-pause --lock v1,v4 --timeout 1us");
    assert!(code == Some(3) && stderr.contains("in a run of expiry/gc-pause (setnx-del)"), "{stderr}");
}

#[test]
fn a_hint_that_leads_to_running_a_file_says_so() {
    let folder = Folder::new();
    folder.copy("examples/redis-py/adapter.py", "a;b.py");
    for command in ["", "run ", "run --live ", "review ", "explore ", "audit ", "merge ", "replay ", "run v4 --lock "] {
        folder.assert_hints(&format!("{command}a;b.py"), "runs this program");
    }
    folder.assert_hints("review a;b.py", "python3 'a;b.py'");
}

#[test]
fn the_suggested_review_keeps_a_lock_whose_server_the_file_names() {
    let scenario = "title = 'Slow Redis'\nlock.kind = 'token-lua'\nfault = [{ slow = 'redis', by = '1s', at = '0s' }]\n\
        client = [{ name = 'A', work = '1s' }, { name = 'B', work = '1s' }]";
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("slow.toml"), scenario).unwrap();
    let output = super::command(&["run", "slow.toml", "--lock", "etcd"]).current_dir(&folder).output().unwrap();
    let report = String::from_utf8(output.stdout).unwrap();
    assert!(report.contains("review slow.toml --lock etcd"), "{report}");
}

#[test]
fn a_hint_names_the_file_that_was_found_in_a_folder() {
    let folder = Folder::new();
    std::fs::write(folder.0.path().join("sent.toml"), r#"{"shard_count": 2}"#).unwrap();
    folder.assert_hints("run .", "locklab merge sent.toml");
}
