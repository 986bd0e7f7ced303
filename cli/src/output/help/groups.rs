//! Arranges the help: the subcommands in groups by what the user wants to do, and the common flags in `-h`.

use clap::{Arg, Command};
use locklab_core::i18n::{Language, Message};
use locklab_core::msg;

/// A heading of the help and its subcommands, the main one first.
struct Group {
    heading: Message,
    commands: &'static [&'static str],
}

const GROUPS: [Group; 3] = [
    Group { heading: msg!("See how locks fail:"), commands: &["run", "compare", "serve", "explain", "list"] },
    Group { heading: msg!("Test your own system:"), commands: &["init", "review", "audit", "explore"] },
    Group { heading: msg!("Utilities:"), commands: &["replay", "doctor", "merge", "schema", "completions"] },
];

/// The flags that `-h` shows. `--help` shows all.
#[rustfmt::skip]
const COMMON_FLAGS: &[&str] = &[
    "lock", "ttl", "work", "set", "only", "all", "faults", "timeout", "live", "redis", "exec", "app", "duration", "fix",
    "env", "check", "ignore", "max-pauses", "output", "format", "verbose", "host", "port", "help",
];

fn hide_uncommon(flag: Arg) -> Arg {
    let is_common = flag.get_long().is_none_or(|name| COMMON_FLAGS.contains(&name));
    flag.hide_short_help(!is_common)
}

/// Replaces the help template of the root command, whose texts must already be in `language`.
pub fn apply(root: Command, language: Language) -> Command {
    let heading_style = root.get_styles().get_header();
    let name_style = root.get_styles().get_literal();
    let heading = |text: Message| format!("{heading_style}{}{heading_style:#}", text.in_language(language));
    let width = root.get_subcommands().map(|command| command.get_name().len()).max().unwrap_or(0);

    let mut template = format!("{{about-with-newline}}\n{}{{usage}}\n", heading(msg!("Usage: ")));
    for group in GROUPS {
        template += &format!("\n{}\n", heading(group.heading));
        for name in group.commands {
            let about =
                root.find_subcommand(name).and_then(Command::get_about).expect("the subcommand has a help text");
            template += &format!("  {name_style}{name:width$}{name_style:#}  {about}\n");
        }
    }
    template += &format!("\n{}\n{{options}}{{after-help}}", heading(msg!("Options:")));
    root.help_template(template).mut_subcommands(|command| command.mut_args(hide_uncommon))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::args::Cli;

    #[test]
    fn the_groups_have_every_subcommand_once_and_in_order() {
        let root = Cli::command();
        let declared: Vec<&str> = root.get_subcommands().map(Command::get_name).collect();
        assert_eq!(GROUPS.map(|group| group.commands).concat(), declared);
    }
}
