//! The `review.sh` that `locklab init` writes, run with fake tools.

use std::os::unix::fs::symlink;
use std::process::Command;
use std::{env, fs};

use super::{locklab, workspace};

/// Each starter, and the tools that its script runs before the review.
const STARTERS: [(&str, &[&str]); 4] =
    [("python", &["python3", "pip"]), ("node", &["npm"]), ("java", &["mvn", "javac"]), ("go", &["go"])];

#[test]
fn a_failed_installation_is_shown_and_does_not_exit_like_a_defect() {
    for (starter, installers) in STARTERS {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(locklab(&["init", starter, dir.path().to_str().unwrap()]).code, Some(0));
        let tools = [installers, &["locklab"]].concat();
        let bin = dir.path().join("bin");
        fs::create_dir(&bin).unwrap();
        for tool in &tools {
            symlink(workspace().join("cli/tests/it/command/fake-tool.sh"), bin.join(tool)).unwrap();
        }
        // Each run finds what the failure before it has left behind.
        for tool in tools {
            let output = Command::new("sh")
                .arg(dir.path().join("review.sh"))
                .env("PATH", format!("{}:{}", bin.display(), env::var("PATH").unwrap()))
                .env("FAILING_TOOL", tool)
                .output()
                .unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stderr), format!("{tool} failed\n"));
            assert_eq!(output.status.code(), Some(if tool == "locklab" { 1 } else { 3 }), "{starter}: {tool}");
        }
    }
}
