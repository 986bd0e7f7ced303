//! Redis commands as values. One becomes text only when it is sent or printed.

use locklab_guards::{Parameter, Rendering, Style};
use locklab_history::wire::Command;

/// A command that an application sends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedisCommand {
    pub(crate) verb: Verb,
    pub(crate) arguments: Vec<Argument>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    /// A command such as `GET`.
    Plain(&'static str),
    /// `EVAL` of a script whose first `key_count` arguments are keys.
    Eval { script: String, key_count: usize },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Argument {
    /// A key or a constant, which is printed as it is sent.
    Word(String),
    Parameter(Parameter),
    /// A parameter after a minus sign.
    Negated(Parameter),
}

impl RedisCommand {
    /// Returns the command to send.
    pub fn command(&self) -> Command {
        let arguments = self.render_arguments(Rendering::Values);
        let arguments = arguments.iter().map(String::as_str);
        match &self.verb {
            Verb::Plain(name) => Command::new([*name].into_iter().chain(arguments)),
            Verb::Eval { script, key_count } => {
                Command::new(["EVAL", script, &key_count.to_string()].into_iter().chain(arguments))
            }
        }
    }

    pub(crate) fn name(&self) -> &'static str {
        match self.verb {
            Verb::Plain(name) => name,
            Verb::Eval { .. } => "EVAL",
        }
    }

    /// Returns the command for a reader, with placeholders. A script follows its `EVAL`, indented.
    pub(crate) fn listing(&self, style: Style) -> String {
        let arguments = self.render_arguments(Rendering::Placeholders(style)).join(" ");
        match &self.verb {
            Verb::Plain(name) => format!("{name} {arguments}"),
            Verb::Eval { script, key_count } => {
                let script: String = script.lines().flat_map(|line| ["\n    ", line]).collect();
                format!("EVAL script {key_count} {arguments}{script}")
            }
        }
    }

    fn render_arguments(&self, rendering: Rendering) -> Vec<String> {
        let words = self.arguments.iter().map(|argument| match (argument, rendering) {
            (Argument::Word(word), _) => word.clone(),
            (Argument::Parameter(parameter), Rendering::Values) => parameter.value.to_string(),
            (Argument::Parameter(parameter), Rendering::Placeholders(style)) => parameter.placeholder(style),
            (Argument::Negated(parameter), Rendering::Values) => format!("-{}", parameter.value),
            (Argument::Negated(parameter), Rendering::Placeholders(style)) => {
                format!("-{}", parameter.placeholder(style))
            }
        });
        words.collect()
    }
}
