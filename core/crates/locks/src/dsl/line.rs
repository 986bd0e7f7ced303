//! Parses one line of a lock definition: `[name =] COMMAND [-> pattern: outcome, ...]`.
//!
//! Each `pattern: outcome` is a *case*. Throughout, `raw` is the whole source line, which gives errors their position.

use std::sync::Arc;

use locklab_history::Section;
use locklab_history::wire::{CommandSpec, script_digest};
use locklab_i18n::nearest;

use super::arithmetic::is_arithmetic;
use super::error::{DefinitionError, ErrorKind};
use super::source::{SourceLine, is_name, is_reserved};
use super::{ComparisonOperator, DefinitionLine, Expression, FENCE, Local, Part, SQL_KEYWORDS, Template, Unit};
use crate::LockParameter;

/// The parameters, scripts and variables declared in a definition.
pub(super) struct Scope {
    pub parameters: Vec<(String, LockParameter)>,
    pub scripts: Vec<(String, Arc<str>)>,
    pub variables: Vec<String>,
}

/// Parses command lines and collects their variables. The `acquire` section must be parsed first.
pub(super) struct LineParser {
    scope: Scope,
    /// The variables in scope. Those assigned in `acquire` are global; all others are local to their section.
    visible: Vec<u8>,
    /// The number of global variables, which come first in `visible`. It is 0 until `acquire` has been parsed.
    global_count: usize,
    /// Whether the line is inside `MULTI`, where a command's result comes only with the reply to `EXEC`.
    is_in_multi: bool,
    /// The labels of the current section.
    pub labels: Vec<Label>,
}

/// A `name:` line, which a `goto` can jump to.
pub(super) struct Label {
    pub name: String,
    /// The 1-based line number.
    pub number: u32,
    /// An index into the definition's lines.
    pub index: u16,
}

/// A lexical token, without its surrounding quotes.
pub(super) struct Token<'a> {
    pub text: &'a str,
    pub quoted: bool,
}

impl Token<'_> {
    pub(super) fn is(&self, keyword: &str) -> bool {
        self.text == keyword && !self.quoted
    }
}

/// The `[once] name =` at the start of a line.
#[derive(Clone, Copy)]
pub(super) struct Target<'a> {
    pub name: &'a str,
    pub is_once: bool,
}

impl<'a> Target<'a> {
    /// Removes the target from the start of a line, if it has one.
    fn take(tokens: &mut Vec<Token<'a>>) -> Option<Target<'a>> {
        let target = match &tokens[..] {
            [name, equals, ..] if equals.is("=") => Target { name: name.text, is_once: false },
            [once, name, equals, ..] if once.is("once") && equals.is("=") => Target { name: name.text, is_once: true },
            _ => return None,
        };
        tokens.drain(..if target.is_once { 3 } else { 2 });
        Some(target)
    }
}

impl LineParser {
    pub(super) fn new(scope: Scope) -> LineParser {
        LineParser { scope, visible: Vec::new(), global_count: 0, is_in_multi: false, labels: Vec::new() }
    }

    pub(super) fn into_scope(self) -> Scope {
        self.scope
    }

    /// Takes the section's local variables out of scope.
    pub(super) fn end_section(&mut self, section: Section) {
        if section == Section::Acquire {
            self.global_count = self.visible.len();
        }
        self.visible.truncate(self.global_count);
    }

    /// If `raw` is an `if` line, declares the variables that it tests and that some line of `body` sets.
    ///
    /// An `if` may test a variable that is set further down, because the variable keeps its value on a retry.
    pub(super) fn declare_tested_variables(&mut self, raw: SourceLine, body: &[SourceLine]) {
        if !raw.text.trim_start().starts_with("if ") {
            return;
        }
        let targets = body.iter().filter_map(|other| Target::take(&mut tokens(*other, other.text).ok()?));
        for target in targets.filter(|target| raw.text.contains(&format!("{{{}}}", target.name))) {
            // An invalid name is reported on the line that sets it.
            _ = self.declare_variable(raw, target.name);
        }
    }

    pub(super) fn line(&mut self, section: Section, raw: SourceLine) -> Result<DefinitionLine, DefinitionError> {
        let number = raw.number as u16;
        let blank = DefinitionLine {
            section,
            number,
            binding: None,
            args: Vec::new(),
            cases: Vec::new(),
            local: None,
            batch_end: None,
        };
        if let Some(cases) = self.control(section, raw)? {
            return Ok(DefinitionLine { cases, ..blank });
        }
        let text = raw.text.trim_start();
        let (command, cases) = match find_unquoted(text, "->") {
            Some(arrow) => (&text[..arrow], Some(&text[arrow + 2..])),
            None => (text, None),
        };
        let mut tokens = tokens(raw, command)?;
        let target = Target::take(&mut tokens);
        let local = self.local(raw, target, &tokens)?;
        let args = match local {
            Some(Local::Assign(_)) if cases.is_some() => return Err(raw.error(text, ErrorKind::InvalidAssignment)),
            Some(_) => Vec::new(),
            None => self.command(raw, &tokens)?,
        };
        // An acquire must check a conditional write. Saving the reply counts, and in `MULTI` it is only `QUEUED`.
        let reply_checked = cases.is_some() || target.is_some() || section != Section::Acquire || self.is_in_multi;
        if !reply_checked && let Some((command, replies)) = conditional_write(&tokens) {
            return Err(raw.error(tokens[0].text, ErrorKind::UncheckedReply { command, replies }));
        }
        if let verb @ ("MULTI" | "EXEC" | "DISCARD") = tokens[0].text {
            self.is_in_multi = verb == "MULTI";
        }
        let cases = cases.map_or(Ok(Vec::new()), |cases| self.cases(section, raw, cases))?;
        let binding = target.map(|target| self.declare_variable(raw, target.name)).transpose()?;
        Ok(DefinitionLine { binding, args, cases, local, ..blank })
    }

    fn command(&self, raw: SourceLine, tokens: &[Token]) -> Result<Vec<Template>, DefinitionError> {
        check_command(raw, raw.text.trim_start(), tokens)?;
        let mut args: Vec<Template> = tokens.iter().map(|token| self.argument(raw, token)).collect::<Result<_, _>>()?;
        if tokens[0].text == "EVALSHA" {
            for argument in &mut args {
                if let [Part::Script(source)] = argument.parts() {
                    *argument =
                        Template::new(vec![Part::ScriptHash(source.clone(), script_digest(source.as_bytes()).into())]);
                }
            }
        }
        if let Some((number, placeholder)) = hard_coded_ttl(tokens) {
            return Err(raw.error(number, ErrorKind::HardCodedTtl { found: number.to_owned(), placeholder }));
        }
        Ok(args)
    }

    /// Parses space-separated words that may contain placeholders.
    pub(super) fn arguments(&self, raw: SourceLine, text: &str) -> Result<Vec<Template>, DefinitionError> {
        tokens(raw, text)?.iter().map(|token| self.argument(raw, token)).collect()
    }

    /// Parses one side of a comparison. Returns `None` if it is not a single value that can be compared in this way.
    pub(super) fn operand(
        &self,
        raw: SourceLine,
        text: &str,
        comparison: ComparisonOperator,
    ) -> Result<Option<Template>, DefinitionError> {
        let tokens = tokens(raw, text);
        let Ok([token]) = tokens.as_deref() else { return Ok(None) };
        let operand = self.argument(raw, token)?;
        let is_number = matches!(operand.parts(), [part] if part.is_number());
        let is_text = token.quoted || token.text.starts_with('{');
        let is_equality = matches!(comparison, ComparisonOperator::Equal | ComparisonOperator::NotEqual);
        Ok((is_number || (is_text && is_equality)).then_some(operand))
    }

    /// Returns the default value of a parameter.
    pub(super) fn default_value(&self, index: u8) -> &LockParameter {
        &self.scope.parameters[usize::from(index)].1
    }

    /// Returns the index of the variable `name`, and adds the variable if it is new.
    fn declare_variable(&mut self, raw: SourceLine, name: &str) -> Result<u8, DefinitionError> {
        let invalid_name = || raw.error(name, ErrorKind::InvalidName { found: name.to_owned() });
        // Several lines may set a variable, but `fence`, the fencing token, must not change after the acquire.
        let settable = if name == FENCE { &self.visible[self.global_count..] } else { &self.visible };
        if let Some(index) = settable.iter().find(|index| self.scope.variables[usize::from(**index)] == name) {
            return Ok(*index);
        }
        if is_reserved(name) {
            return Err(raw.error(name, ErrorKind::ReservedName { found: name.to_owned() }));
        }
        // Two sections may each have a local variable of the same name, but there is only one `fence`.
        let is_taken = name == FENCE && self.scope.variables.iter().any(|variable| variable == name);
        if is_taken || !is_name(name) || self.parameter(name).is_some() {
            return Err(invalid_name());
        }
        let index = u8::try_from(self.scope.variables.len()).map_err(|_| invalid_name())?;
        self.scope.variables.push(name.to_owned());
        self.visible.push(index);
        Ok(index)
    }

    /// Parses `@script`, or else text with placeholders, in which `{{` and `}}` are literal braces.
    pub(super) fn argument(&self, raw: SourceLine, token: &Token) -> Result<Template, DefinitionError> {
        if !token.quoted
            && let Some(name) = token.text.strip_prefix('@')
        {
            return self.script(raw, name);
        }
        let mut parts = Vec::new();
        let mut literal = String::new();
        let mut rest = token.text;
        while let Some(char) = rest.chars().next() {
            let after = &rest[char.len_utf8()..];
            rest = match char {
                '{' | '}' if after.starts_with(char) => {
                    literal.push(char);
                    &after[1..]
                }
                '{' => {
                    let end = placeholder_len(after).ok_or_else(|| raw.error(rest, ErrorKind::UnmatchedBrace))?;
                    if !literal.is_empty() {
                        parts.push(Part::Text(std::mem::take(&mut literal).into()));
                    }
                    let (inner, placeholder) = (&after[..end], |name: &str| self.placeholder(raw, name));
                    parts.push(if is_arithmetic(inner.trim()) {
                        Part::Arithmetic(Expression::parse(raw, inner, placeholder)?)
                    } else {
                        placeholder(inner.trim())?
                    });
                    &after[end + 1..]
                }
                '}' => return Err(raw.error(rest, ErrorKind::UnmatchedBrace)),
                '\\' if token.quoted => {
                    let escaped = after.chars().next().unwrap_or('\\');
                    literal.push(match escaped {
                        'n' => '\n',
                        't' => '\t',
                        other => other,
                    });
                    after.get(escaped.len_utf8()..).unwrap_or_default()
                }
                char => {
                    literal.push(char);
                    after
                }
            };
        }
        if !literal.is_empty() || parts.is_empty() {
            parts.push(Part::Text(literal.into()));
        }
        Ok(Template::new(parts))
    }

    fn script(&self, raw: SourceLine, name: &str) -> Result<Template, DefinitionError> {
        let found = self.scope.scripts.iter().find(|(script, _)| script == name);
        let Some((_, source)) = found else {
            let nearest = nearest(name, self.scope.scripts.iter().map(|(name, _)| name.as_str())).map(str::to_owned);
            return Err(raw.error(name, ErrorKind::UnknownScript { found: name.to_owned(), nearest }));
        };
        Ok(Template::new(vec![Part::Script(source.clone())]))
    }

    /// Resolves the name in `{name}`: an array element, a variable, a parameter or a built-in placeholder.
    fn placeholder(&self, raw: SourceLine, name: &str) -> Result<Part, DefinitionError> {
        if let Some((array, position)) = name.strip_suffix(']').and_then(|name| name.split_once('[')) {
            return match (self.placeholder(raw, array)?, position.parse()) {
                (Part::Variable(variable), Ok(position)) => Ok(Part::Element(variable, position)),
                _ => Err(raw.error(name, ErrorKind::InvalidElement { found: name.to_owned() })),
            };
        }
        if name == "ttl" {
            return Err(raw.error(name, ErrorKind::UnitMismatch { name: name.to_owned(), is_duration: true }));
        }
        if let Some(index) = self.visible.iter().find(|index| self.scope.variables[usize::from(**index)] == name) {
            return Ok(Part::Variable(*index));
        }
        for (suffix, unit) in [("_ms", Unit::Millis), ("_s", Unit::Seconds), ("", Unit::Plain)] {
            let Some(stem) = name.strip_suffix(suffix) else { continue };
            let Some((index, is_duration)) = self.parameter(stem) else { continue };
            let has_unit = unit != Unit::Plain;
            if has_unit != is_duration {
                return Err(raw.error(name, ErrorKind::UnitMismatch { name: stem.to_owned(), is_duration }));
            }
            return Ok(Part::Parameter(index, unit));
        }
        // `wait_s` and `wait_ms` are not reserved, so a definition's own variable or parameter comes first.
        if let Some((_, part)) = Part::BUILT_IN.into_iter().find(|(built_in, _)| *built_in == name) {
            return Ok(part);
        }
        let allowed = self.placeholder_names();
        let nearest = nearest(name, allowed.iter().map(String::as_str)).map(str::to_owned);
        Err(raw.error(name, ErrorKind::UnknownPlaceholder { found: name.to_owned(), nearest, allowed }))
    }

    fn placeholder_names(&self) -> Vec<String> {
        let built_in = Part::BUILT_IN.map(|(name, _)| name.to_owned());
        let variables = self.visible.iter().map(|index| self.scope.variables[usize::from(*index)].clone());
        let parameters = self.scope.parameters.iter().map(|(name, value)| match value {
            LockParameter::Span(_) => format!("{name}_ms"),
            _ => name.clone(),
        });
        built_in.into_iter().chain(variables).chain(parameters).collect()
    }

    /// Returns a parameter's index and whether it is a duration.
    fn parameter(&self, name: &str) -> Option<(u8, bool)> {
        let index = self.scope.parameters.iter().position(|(parameter, _)| parameter == name)?;
        Some((index as u8, matches!(self.scope.parameters[index].1, LockParameter::Span(_))))
    }
}

/// Finds an operator or keyword from a general-purpose language, to give a better error than "unknown command".
fn find_unsupported_syntax<'a, 't>(tokens: &'a [Token<'t>]) -> Option<&'a Token<'t>> {
    const OPERATORS: [&str; 6] = ["==", "!=", "~=", ":=", "===", "="];
    const KEYWORDS: [&str; 7] = ["else", "then", "end", "return", "while", "local", "let"];
    let operator = tokens.get(1).filter(|token| OPERATORS.contains(&token.text));
    operator.or(tokens.first().filter(|token| KEYWORDS.contains(&token.text))).filter(|token| !token.quoted)
}

/// Returns the names of the Redis commands that a definition may use.
fn redis_commands() -> impl Iterator<Item = &'static str> {
    CommandSpec::all().iter().filter(|spec| spec.is_allowed_in_definitions()).map(|spec| spec.name)
}

pub(super) fn command_names() -> impl Iterator<Item = &'static str> {
    redis_commands().chain(SQL_KEYWORDS)
}

pub(super) fn is_command_name(name: &str) -> bool {
    command_names().any(|known| known == name)
}

fn check_command(raw: SourceLine, text: &str, tokens: &[Token]) -> Result<(), DefinitionError> {
    let Some(command) = tokens.first() else { return Err(raw.error(text, ErrorKind::MissingCommand)) };
    let found = command.text;
    if is_command_name(found) && !command.quoted {
        return Ok(());
    }
    let found = if command.quoted { format!("\"{found}\"") } else { found.to_owned() };
    if let Some(token) = find_unsupported_syntax(tokens) {
        return Err(raw.error(token.text, ErrorKind::UnsupportedSyntax { found: token.text.to_owned() }));
    }
    let kind = match CommandSpec::find(found.as_bytes()) {
        Some(spec) if spec.is_modelled() => ErrorKind::UnsupportedCommand { found },
        Some(_) => ErrorKind::UnmodelledCommand { found },
        None => ErrorKind::UnknownCommand { nearest: nearest(command.text, redis_commands()), found },
    };
    Err(raw.error(command.text, kind))
}

/// If the command is a conditional write, returns its name and the suggested cases for checking its reply.
fn conditional_write(tokens: &[Token]) -> Option<(String, &'static str)> {
    let command = tokens.first()?.text;
    // The options follow `SET key value`.
    let condition = tokens.iter().skip(3).find(|token| ["NX", "XX"].contains(&&*token.text.to_ascii_uppercase()));
    match (command, condition) {
        ("SET", Some(condition)) => {
            Some((format!("SET ... {}", condition.text.to_ascii_uppercase()), "OK: next, nil: retry"))
        }
        ("SETNX" | "HSETNX" | "MSETNX" | "RENAMENX" | "UPDATE", _) => Some((command.into(), "1: next, 0: retry")),
        _ => None,
    }
}

/// If the command sets a literal TTL on `{key}`, returns the literal and the placeholder that should replace it.
fn hard_coded_ttl<'a>(tokens: &[Token<'a>]) -> Option<(&'a str, &'static str)> {
    let [command, key, rest @ ..] = tokens else { return None };
    let (ttl, placeholder) = match command.text {
        "EXPIRE" | "SETEX" => (rest.first(), "ttl_s"),
        "PEXPIRE" | "PSETEX" => (rest.first(), "ttl_ms"),
        "SET" | "GETEX" => rest.windows(2).find_map(|pair| match &*pair[0].text.to_ascii_uppercase() {
            "EX" => Some((Some(&pair[1]), "ttl_s")),
            "PX" => Some((Some(&pair[1]), "ttl_ms")),
            _ => None,
        })?,
        _ => return None,
    };
    let number = ttl?.text;
    let is_fixed = number.parse::<u64>().is_ok_and(|number| number > 0);
    (key.text == "{key}" && is_fixed).then_some((number, placeholder))
}

/// Splits `text` into words and double-quoted strings. After an SQL keyword, strings have single quotes instead.
fn tokens<'a>(raw: SourceLine<'a>, text: &'a str) -> Result<Vec<Token<'a>>, DefinitionError> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let sql = tokens.iter().any(|token: &Token| !token.quoted && SQL_KEYWORDS.contains(&token.text));
        let unterminated = || raw.error(rest, ErrorKind::UnterminatedString);
        let (token, after) = if !sql && let Some(inner) = rest.strip_prefix('"') {
            let end = closing_quote(inner).ok_or_else(unterminated)?;
            (Token { text: &inner[..end], quoted: true }, &inner[end + 1..])
        } else {
            let end = word_len(rest, sql).ok_or_else(unterminated)?;
            (Token { text: &rest[..end], quoted: false }, &rest[end..])
        };
        // These words suggest a mistyped `->` or case.
        if !token.quoted && !sql && ["=>", "→", ":", "-"].contains(&token.text) {
            return Err(raw.error(token.text, ErrorKind::MalformedCase { found: token.text.to_owned() }));
        }
        if !token.quoted && !sql && token.text.starts_with('\'') {
            return Err(raw.error(token.text, ErrorKind::SingleQuote));
        }
        tokens.push(token);
        rest = after.trim_start();
    }
    Ok(tokens)
}

/// Returns the length of the first word, or `None` if it has an unterminated SQL string. Spaces inside a placeholder
/// or an SQL string do not end a word.
fn word_len(text: &str, is_sql: bool) -> Option<usize> {
    let (mut quoted, mut skip_to) = (false, 0);
    let end = text.char_indices().find(|&(index, char)| {
        // Skip the contents of a placeholder, or the second brace of the escape `{{`.
        if char == '{' && index >= skip_to {
            let after = &text[index + 1..];
            skip_to = index + 1 + if after.starts_with('{') { 1 } else { placeholder_len(after).unwrap_or(0) };
        }
        quoted ^= is_sql && char == '\'';
        char.is_whitespace() && !quoted && index >= skip_to
    });
    if quoted { None } else { Some(end.map_or(text.len(), |(index, _)| index)) }
}

/// Returns the length of a placeholder's content, given the text after its `{`.
fn placeholder_len(text: &str) -> Option<usize> {
    text.find(['{', '}']).filter(|end| text[*end..].starts_with('}'))
}

fn closing_quote(text: &str) -> Option<usize> {
    let mut escaped = false;
    text.char_indices().find_map(|(index, char)| {
        let closes = char == '"' && !escaped;
        escaped = char == '\\' && !escaped;
        closes.then_some(index)
    })
}

/// Returns the byte offset of the first `needle` outside double quotes and braces.
pub(super) fn find_unquoted(text: &str, needle: &str) -> Option<usize> {
    find_outside(text, needle, &['{'], &['}'])
}

/// Returns the byte offset of the first `needle` outside double quotes and the given brackets.
pub(super) fn find_outside(text: &str, needle: &str, opening: &[char], closing: &[char]) -> Option<usize> {
    let mut quoted = false;
    let mut escaped = false;
    let mut depth = 0_u32;
    for (index, char) in text.char_indices() {
        if !quoted && depth == 0 && text[index..].starts_with(needle) {
            return Some(index);
        }
        match char {
            '"' if !escaped => quoted = !quoted,
            _ if !quoted && opening.contains(&char) => depth += 1,
            _ if !quoted && closing.contains(&char) => depth = depth.saturating_sub(1),
            _ => {}
        }
        escaped = quoted && char == '\\' && !escaped;
    }
    None
}

pub(super) const SECTION_KEYWORDS: [&str; 8] =
    ["acquire", "release", "renew", "check", "parameters", "script", "holder", "shared"];

/// Removes a `# comment`. Ruby's `#{key}` is not one, so that it gets an error.
pub(super) fn strip_comment(line: &str) -> &str {
    let is_comment = |start: &usize| !line[*start..].starts_with(" #{");
    find_unquoted(line, " #").filter(is_comment).map_or(line, |end| line[..end].trim_end())
}
