//! Parses a [`Definition`] in three passes: split the text into sections, collect declarations, parse the commands.

use std::sync::Arc;

use super::error::{ListingError, Problem};
use super::line::{LineParser, Scope, find_outside};
use super::{Line, LineRange, Listing, Part, RenewalManner, RenewalTiming, script, slot};
use crate::history::Section;
use crate::i18n::nearest;
use crate::locks::Value;
use crate::time::Span;

const MOST_CHARACTERS: usize = 20_000;

/// A line of source text.
#[derive(Clone, Copy)]
pub(super) struct Raw<'a> {
    /// The 1-based line number.
    pub number: u32,
    pub text: &'a str,
}

impl<'a> Raw<'a> {
    /// Creates an error that points at `fragment`, which must be a subslice of this line.
    pub(super) fn error(self, piece: &str, problem: Problem) -> ListingError {
        let offset = (piece.as_ptr() as usize).saturating_sub(self.text.as_ptr() as usize).min(self.text.len());
        let column = self.text.get(..offset).map_or(1, |before| before.chars().count() + 1);
        ListingError { line: self.number, column: column as u32, problem }
    }

    fn indent(self) -> usize {
        self.text.len() - self.text.trim_start().len()
    }
}

/// A section header and its body.
struct Block<'a> {
    header: Raw<'a>,
    title: &'a str,
    body: Vec<Raw<'a>>,
}

/// The declarations collected from the sections so far.
#[derive(Default)]
struct Declared<'a> {
    commands: [Option<Block<'a>>; 4],
    /// `None` until a `parameters` section is found.
    parameters: Option<Vec<(String, Value)>>,
    scripts: Vec<(Block<'a>, String, Arc<str>)>,
    renewal: Option<RenewalTiming>,
    manner: RenewalManner,
    counts_entries: bool,
}

/// Parses a definition or returns its errors in source order, omitting those caused by an earlier error.
pub(super) fn listing(text: &str) -> Result<Listing, Vec<ListingError>> {
    let mut errors = Vec::new();
    let parsed = read(text, &mut errors);
    errors.sort_by_key(|error| (error.line, error.column));
    parsed.filter(|_| errors.is_empty()).ok_or(errors)
}

fn read(text: &str, errors: &mut Vec<ListingError>) -> Option<Listing> {
    let whole = Raw { number: 1, text: "" };
    if text.len() > MOST_CHARACTERS {
        errors.push(whole.error("", Problem::TooLong { most: MOST_CHARACTERS }));
        return None;
    }
    let mut declared = Declared::default();
    for block in blocks(text, errors) {
        let wrong = declared.take(block, errors).err();
        errors.extend(wrong);
    }
    // Report missing sections only if there are no other errors, since a header may just be misspelled.
    let needed = [(Section::Acquire, "acquire"), (Section::Release, "release")];
    let mut missing = needed.into_iter().filter(|(section, _)| declared.commands[slot(*section)].is_none()).peekable();
    if errors.is_empty() && missing.peek().is_some() {
        errors.extend(missing.map(|(_, section)| whole.error("", Problem::Missing { section })));
        return None;
    }
    let Declared { commands, parameters, scripts, renewal, manner, counts_entries } = declared;

    let known = scripts.iter().map(|(_, name, source)| (name.clone(), source.clone())).collect();
    // If a declaration failed to parse, suppress errors about undefined names. A `renew` header declares none.
    let gives_none = |error: &ListingError| matches!(error.problem, Problem::Interval { .. } | Problem::NothingToRenew);
    let mut names_are_known = errors.iter().all(gives_none);
    let mut parser =
        LineParser::new(Scope { parameters: parameters.unwrap_or_default(), scripts: known, kept: Vec::new() });
    let mut sections = [LineRange::default(); 4];
    let mut lines = Vec::new();
    for section in [Section::Acquire, Section::Release, Section::Renew, Section::Check] {
        let Some(block) = &commands[slot(section)] else { continue };
        let from = lines.len();
        for raw in &block.body {
            match parser.line(section, *raw) {
                Ok(line) => lines.push(line),
                Err(error) => {
                    let may_follow = match &error.problem {
                        Problem::UnknownPlaceholder { nearest, .. } => nearest.is_none(),
                        Problem::UnknownScript { .. } => true,
                        _ => false,
                    };
                    if names_are_known || !may_follow {
                        errors.push(full_width(*raw).unwrap_or(error));
                    }
                    names_are_known &= !raw.text.contains('=');
                }
            }
        }
        let names_key = |line: &Line| line.words.iter().any(|word| word.parts().contains(&Part::Key));
        let is_of_the_lock = |line: &Line| names_key(line) || line.speaks_sql();
        let is_whole = lines.len() - from == block.body.len();
        if let Some(first) = block.body.first().filter(|_| is_whole)
            && !lines[from..].iter().any(is_of_the_lock)
        {
            errors.push(first.error(first.text.trim_start(), Problem::NoKey { section: section.name() }));
        }
        parser.end_section(section);
        sections[slot(section)] = LineRange { from: from as u16, to: lines.len() as u16 };
    }

    // Report unused scripts only if every line parsed, since an invalid line may call one.
    if errors.is_empty() {
        let calls = |part: &Part, source: &Arc<str>| match part {
            Part::Script(called) | Part::ScriptHash(called, _) => Arc::ptr_eq(called, source),
            _ => false,
        };
        let parts = lines.iter().flat_map(|line| &line.words).flat_map(|word| word.parts());
        let is_called = |source: &Arc<str>| parts.clone().any(|part| calls(part, source));
        let unused = scripts.iter().filter(|(.., source)| !is_called(source));
        errors.extend(
            unused
                .map(|(block, name, _)| block.header.error(block.title, Problem::UnusedScript { name: name.clone() })),
        );
    }
    let Scope { parameters, scripts, kept } = parser.into_scope();
    let text = text.into();
    Some(Listing { text, lines, renewal, manner, counts_entries, parameters, kept, scripts, sections })
}

impl<'a> Declared<'a> {
    /// Adds a section. Its body is kept even if the renewal interval is invalid, so that more errors can be reported.
    fn take(&mut self, block: Block<'a>, errors: &mut Vec<ListingError>) -> Result<(), ListingError> {
        let (header, title) = (block.header, block.title);
        let repeated = || header.error(title, Problem::Repeated { name: title.to_owned() });
        match title.split_whitespace().collect::<Vec<_>>()[..] {
            ["parameters"] => {
                if self.parameters.is_some() {
                    return Err(repeated());
                }
                self.parameters = Some(parse_parameters(&block.body, errors));
            }
            ["script", name] => {
                if self.scripts.iter().any(|(_, taken, _)| taken == name) {
                    return Err(repeated());
                }
                let source = parse_script(&block, name);
                self.scripts.push((block, name.to_owned(), source.clone().unwrap_or_default()));
                source?;
            }
            _ => {
                let section = section(&block)?;
                if self.commands[slot(section)].is_some() {
                    return Err(repeated());
                }
                let renewal = (section == Section::Renew).then(|| interval(&block));
                let is_idle = renewal.is_some() && block.body.is_empty();
                self.counts_entries |= title == COUNTING;
                self.commands[slot(section)] = Some(block);
                if let Some((timing, manner)) = renewal.transpose()? {
                    (self.renewal, self.manner) = (Some(timing), manner);
                }
                if is_idle {
                    return Err(header.error(title, Problem::NothingToRenew));
                }
            }
        }
        Ok(())
    }
}

const TITLES: [&str; 6] = ["acquire", "release", "renew", "check", "parameters", "script"];

/// Splits the text at its section headers, which are the least indented lines.
///
/// Drops lines outside any section, and comments and blank lines outside scripts. A recognizable header with the wrong
/// indentation or punctuation is reported but still starts a section.
fn blocks<'a>(text: &'a str, errors: &mut Vec<ListingError>) -> Vec<Block<'a>> {
    let raws = text.lines().zip(1..).map(|(text, number)| Raw { number, text: text.trim_end() });
    let says = |raw: &Raw| !raw.text.is_empty() && !raw.text.trim_start().starts_with('#');
    let margin = raws.clone().filter(says).map(Raw::indent).min().unwrap_or(0);
    let mut blocks: Vec<Block> = Vec::new();
    // Set after an invalid header, to skip its body without further errors.
    let mut is_homeless = false;
    for raw in raws {
        let in_script = !is_homeless && blocks.last().is_some_and(|block| is_script(block.title));
        let is_inside = raw.indent() > margin;
        if !says(&raw) {
            if in_script && (raw.text.is_empty() || is_inside) {
                blocks.last_mut().expect("a script's block is open").body.push(raw);
            }
            continue;
        }
        let line = uncommented(raw.text).trim_start();
        let title = line.strip_suffix([':', '：']).map(str::trim_end);
        let is_title = TITLES.contains(&title.unwrap_or(line).split_whitespace().next().unwrap_or_default());
        if is_inside && (in_script || !is_title || title.is_none()) {
            match blocks.last_mut().filter(|_| !is_homeless) {
                Some(block) => {
                    block.body.push(if in_script { raw } else { Raw { text: uncommented(raw.text), ..raw } })
                }
                None if is_homeless => {}
                None => errors.push(raw.error(line, Problem::Homeless)),
            }
            is_homeless |= blocks.is_empty();
            continue;
        }
        if is_inside || !line.ends_with(':') {
            errors.push(full_width(raw).unwrap_or_else(|| raw.error(line, Problem::Homeless)));
        }
        is_homeless = title.is_none() && !is_title;
        if !is_homeless {
            blocks.push(Block { header: raw, title: title.unwrap_or(line), body: Vec::new() });
        }
    }
    blocks
}

/// Returns an error if the line has an unquoted full-width colon or comma.
fn full_width(raw: Raw) -> Option<ListingError> {
    let at = find_outside(raw.text, "：").or_else(|| find_outside(raw.text, "，"))?;
    Some(raw.error(&raw.text[at..], Problem::FullWidth))
}

fn uncommented(line: &str) -> &str {
    find_outside(line, " #").map_or(line, |end| line[..end].trim_end())
}

fn is_script(title: &str) -> bool {
    title.split_whitespace().next() == Some("script")
}

/// The `release` header of a reentrant lock.
const COUNTING: &str = "release, counting entries";

fn section(block: &Block) -> Result<Section, ListingError> {
    if block.title == COUNTING {
        return Ok(Section::Release);
    }
    let mut words = block.title.split_whitespace();
    let section = match (words.next(), words.next()) {
        (Some("acquire"), None) => Some(Section::Acquire),
        (Some("release"), None) => Some(Section::Release),
        (Some("check"), None) => Some(Section::Check),
        (Some("renew"), _) => Some(Section::Renew),
        _ => None,
    };
    section.ok_or_else(|| {
        let found = block.title.to_owned();
        let first = block.title.split_whitespace().next().unwrap_or_default();
        // Do not suggest "script" for a script header that only lacks its name.
        let nearest = nearest(first, TITLES).filter(|_| first != "script");
        block.header.error(block.title, Problem::UnknownSection { found, nearest })
    })
}

/// Parses the interval and the optional mode in a `renew` header.
fn interval(block: &Block) -> Result<(RenewalTiming, RenewalManner), ListingError> {
    let found = block.title.strip_prefix("renew").unwrap_or_default().trim();
    let wrong = || block.header.error(block.title, Problem::Interval { found: found.to_owned() });
    let every = found.strip_prefix("every ").ok_or_else(wrong)?.trim();
    let (every, manner) = match every.split_once(',').map(|(every, manner)| (every.trim_end(), manner.trim())) {
        Some((every, "re-arming itself")) => (every, RenewalManner::ReArming),
        Some((every, "while the lease lasts")) => (every, RenewalManner::InTime),
        _ => (every, RenewalManner::Plain),
    };
    if let Some(part) = every.strip_prefix("{ttl}/") {
        let part = part.parse().ok().filter(|part| (2..=1_000).contains(part)).ok_or_else(wrong)?;
        return Ok((RenewalTiming::Part(part), manner));
    }
    let span: Span = every.parse().map_err(|_| wrong())?;
    if span < Span::from_millis(1) {
        return Err(wrong());
    }
    Ok((RenewalTiming::Every(span), manner))
}

/// Returns the valid parameters and appends an error for each invalid one.
fn parse_parameters(body: &[Raw], errors: &mut Vec<ListingError>) -> Vec<(String, Value)> {
    let mut parameters = Vec::new();
    for raw in body {
        match parse_parameter(*raw, &parameters) {
            Ok(parameter) => parameters.push(parameter),
            Err(error) => errors.push(error),
        }
    }
    parameters
}

fn parse_parameter(raw: Raw, others: &[(String, Value)]) -> Result<(String, Value), ListingError> {
    let line = raw.text.trim_start();
    let bad_value = |found: &str| raw.error(line, Problem::BadValue { found: found.to_owned() });
    let (name, value) = line.split_once('=').ok_or_else(|| bad_value(line))?;
    let (name, value) = (name.trim_end(), value.trim());
    let taken = others.iter().any(|(other, _)| other == name);
    if taken || !is_name(name) || is_reserved(name) || others.len() >= usize::from(u8::MAX) {
        return Err(raw.error(name, Problem::BadName { found: name.to_owned() }));
    }
    let value = match (value.parse::<i64>(), value.parse::<Span>()) {
        (Ok(number), _) => Value::Number(number),
        (_, Ok(span)) => Value::Span(span),
        _ => return Err(raw.error(value, Problem::BadValue { found: value.to_owned() })),
    };
    Ok((name.to_owned(), value))
}

fn parse_script(block: &Block, name: &str) -> Result<Arc<str>, ListingError> {
    if !is_name(name) {
        return Err(block.header.error(name, Problem::BadName { found: name.to_owned() }));
    }
    let says = |raw: &&Raw| !raw.text.is_empty();
    let Some(margin) = block.body.iter().filter(says).map(|raw| raw.indent()).min() else {
        return Err(block.header.error(name, Problem::EmptyScript { name: name.to_owned() }));
    };
    let lines: Vec<&str> = block.body.iter().map(|raw| raw.text.get(margin..).unwrap_or_default()).collect();
    let source = lines.join("\n");
    let source = source.trim_end();
    if let Err((line, message)) = script::check(source) {
        let raw = block.body.get(line.saturating_sub(1) as usize).unwrap_or(&block.header);
        return Err(raw.error(raw.text.trim_start(), Problem::Lua { message }));
    }
    Ok(source.into())
}

/// Returns whether `text` is a valid variable, parameter or script name.
pub(super) fn is_name(text: &str) -> bool {
    let mut chars = text.chars();
    chars.next().is_some_and(|first| first.is_ascii_lowercase())
        && chars.all(|char| char.is_ascii_lowercase() || char.is_ascii_digit() || char == '_')
}

/// Returns whether `name` is reserved for a built-in placeholder.
pub(super) fn is_reserved(name: &str) -> bool {
    ["key", "token", "client", "ttl", "ttl_ms", "ttl_s", "now", "now_ms", "until", "until_ms"].contains(&name)
}
//@ MOST_CHARACTERS MAX_BYTES, Raw SourceLine, raws lines, piece fragment, problem kind, Declared Declarations, manner renewal_mode, counts_entries reentrant, read parse_with_recovery, whole start, read.wrong error, interval.wrong invalid, gives_none declares_no_name, may_follow may_be_cascading, names_key uses_key, is_of_the_lock accesses_lock, is_whole all_parsed, kept variables, take add_section, is_idle is_empty_renewal, TITLES SECTION_KEYWORDS, says has_content, is_homeless skipping, is_inside is_indented, full_width check_full_width, uncommented strip_comment, COUNTING REENTRANT_RELEASE, interval parse_renew_header, interval.part divisor, word argument, listing definition, most max
