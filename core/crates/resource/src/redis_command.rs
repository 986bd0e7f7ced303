//! Redis commands as values. One becomes text only when it is sent or printed.

use locklab_guards::{Parameter, Rendering};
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

    /// Returns the command for a reader, with placeholders. A script follows a comment that says how to call it.
    pub fn listing(&self) -> String {
        let arguments = self.render_arguments(Rendering::Placeholders).join(" ");
        match &self.verb {
            Verb::Plain(name) => format!("{name} {arguments}"),
            Verb::Eval { script, key_count } => format!("-- EVAL script {key_count} {arguments}\n{script}"),
        }
    }

    /// Returns the parameters.
    pub fn parameters(&self) -> Vec<&Parameter> {
        let parameters = self.arguments.iter().filter_map(|argument| match argument {
            Argument::Word(_) => None,
            Argument::Parameter(parameter) => Some(parameter),
        });
        parameters.collect()
    }

    fn render_arguments(&self, rendering: Rendering) -> Vec<String> {
        let words = self.arguments.iter().map(|argument| match (argument, rendering) {
            (Argument::Word(word), _) => word.clone(),
            (Argument::Parameter(parameter), Rendering::Values) => parameter.value.to_string(),
            (Argument::Parameter(parameter), Rendering::Placeholders) => parameter.placeholder(),
        });
        words.collect()
    }
}
