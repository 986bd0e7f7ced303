//! Extracts commands and scripts from the pseudocode of a Redisson lock.
//!
//! The client builds its commands from the same text that users see, so the two cannot diverge.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::history::{CodeLocation, Section};

/// The commands and scripts of one lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Source {
    lines: Vec<Line>,
    scripts: BTreeMap<String, Arc<str>>,
}

/// A line that sends a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Line {
    pub code: CodeLocation,
    /// The command name and arguments, with unexpanded placeholders (`{key}`) and script references (`@release`).
    pub args: Vec<String>,
}

/// The recognized commands. Lines without one are only descriptive.
const COMMANDS: [&str; 7] = ["EVAL", "SUBSCRIBE", "UNSUBSCRIBE", "WAIT", "PEXPIRE", "HEXISTS", "DEL"];

impl Source {
    pub fn parse(text: &str) -> Source {
        let (mut lines, mut scripts) = (Vec::new(), BTreeMap::new());
        let mut section = None;
        let mut script: Option<(String, String)> = None;
        for (number, line) in (1..).zip(text.lines()) {
            if !line.starts_with(' ') && !line.is_empty() {
                scripts.extend(script.take().map(finish_script));
                section = parse_section(line);
                script =
                    line.strip_prefix("script ").map(|name| (name.trim_end_matches(':').to_owned(), String::new()));
                continue;
            }
            match (&mut script, section) {
                (Some((_, body)), _) => {
                    body.push_str(line.strip_prefix("    ").unwrap_or(line));
                    body.push('\n');
                }
                (None, Some(section)) => lines.extend(parse_command(line).map(|args| {
                    let code = CodeLocation { section, line: number };
                    Line { code, args }
                })),
                (None, None) => {}
            }
        }
        scripts.extend(script.map(finish_script));
        Source { lines, scripts }
    }

    /// Returns the `index`-th line of `section` that sends `command`, or the last one if there are fewer. `command` may
    /// include a script name, as in `EVAL @leave`.
    pub fn line(&self, section: Section, command: &str, index: usize) -> Option<&Line> {
        let (name, script) = command.split_once(' ').map_or((command, None), |(name, script)| (name, Some(script)));
        let matches = |line: &&Line| {
            let script_matches = script.is_none_or(|script| line.args.get(1).is_some_and(|word| word == script));
            line.code.section == section && line.args[0] == name && script_matches
        };
        let candidates: Vec<&Line> = self.lines.iter().filter(matches).collect();
        candidates.get(index).or(candidates.last()).copied()
    }

    /// Returns the body of the script referenced as `@name`.
    pub fn script(&self, name: &str) -> Option<&Arc<str>> {
        self.scripts.get(name.strip_prefix('@')?)
    }
}

fn finish_script((name, body): (String, String)) -> (String, Arc<str>) {
    (name, Arc::from(format!("{}\n", body.trim_end())))
}

fn parse_section(header: &str) -> Option<Section> {
    match header.split([' ', ':']).next()? {
        "acquire" => Some(Section::Acquire),
        "release" => Some(Section::Release),
        "renew" => Some(Section::Renew),
        "check" => Some(Section::Check),
        _ => None,
    }
}

fn parse_command(line: &str) -> Option<Vec<String>> {
    let args: Vec<&str> = line.split_whitespace().take_while(|word| *word != "->" && *word != "#").collect();
    let first = args.iter().position(|word| COMMANDS.contains(word))?;
    Some(args[first..].iter().map(|word| (*word).to_owned()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extracts_commands_and_scripts() {
        let text = "parameters:\n    WAIT for it\nacquire:\n    each: EVAL @a 1 {key}  -> nil: acquired\n    EVAL @b 0\n    \
                    SUBSCRIBE x{{key}}  # then\n\nscript a:\n    if x then\n        return 1\n    end\n\nscript b:\n    return 2\n";
        let source = Source::parse(text);
        let args = |command, index| source.line(Section::Acquire, command, index).map(|line| line.args.join(" "));
        assert_eq!(args("EVAL", 0).as_deref(), Some("EVAL @a 1 {key}"));
        assert_eq!(args("EVAL", 7).as_deref(), Some("EVAL @b 0"), "falls back to the last match");
        assert_eq!(args("EVAL @b", 0).as_deref(), Some("EVAL @b 0"));
        assert_eq!(args("SUBSCRIBE", 0).as_deref(), Some("SUBSCRIBE x{{key}}"));
        assert_eq!(args("WAIT", 0), None, "the parameters section has no commands");
        assert_eq!(source.line(Section::Acquire, "EVAL", 0).map(|line| line.code.line), Some(4));
        assert_eq!(source.script("@a").map(|body| &**body), Some("if x then\n    return 1\nend\n"));
        assert_eq!(source.script("@c"), None);
    }
}
