//! Parses a [`Definition`] in three passes: split the text into sections, collect declarations, parse the commands.
//!
//! A read/write lock has `shared` sections, such as `shared acquire:`, for its readers. Its text is parsed twice: once
//! for writers, without those sections, and once for readers, into [`Definition::shared`].

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::{Mode, Section};
use locklab_i18n::nearest;

use super::control::{labels, unused_labels};
use super::error::{DefinitionError, ErrorKind};
use super::line::{LineParser, SECTION_KEYWORDS, Scope, strip_comment};
use super::source::{SourceLine, is_name, is_reserved};
use super::stray::{cause_of_error, misleading_word};
use super::{
    Definition, DefinitionLine, HolderSection, LineRange, Part, RenewalInterval, RenewalMode, script, section_index,
    spelling, validate,
};
use crate::{LockParameter, LookAlike};

const MAX_BYTES: usize = 20_000;

/// A section header and its body.
pub(super) struct Block<'a> {
    pub header: SourceLine<'a>,
    /// The header's text without the colon and the prefix `shared`, such as `renew every 2s`.
    pub title: &'a str,
    pub is_shared: bool,
    pub body: Vec<SourceLine<'a>>,
}

/// The declarations collected from the sections so far.
#[derive(Default)]
struct Declarations<'a> {
    /// The `acquire`, `release`, `renew` and `check` sections, by [`section_index`].
    commands: [Option<Block<'a>>; 4],
    holder: Option<Block<'a>>,
    /// `None` until a `parameters` section is found.
    parameters: Option<Vec<(String, LockParameter)>>,
    /// Each script's section, name and source.
    scripts: Vec<(Block<'a>, String, Arc<str>)>,
    renewal: Option<RenewalInterval>,
    renewal_mode: RenewalMode,
    reentrant: bool,
    release_needs_hold: bool,
}

/// Parses a definition or returns its errors in source order, omitting those caused by an earlier error.
pub(super) fn definition(text: &str) -> Result<Definition, Vec<DefinitionError>> {
    let mut errors = Vec::new();
    if text.len() > MAX_BYTES {
        return Err(vec![SourceLine { number: 1, text: "" }.error("", ErrorKind::TooLong { max: MAX_BYTES })]);
    }
    let parsed = parse_with_recovery(&spelling::standard(text), Mode::Exclusive, &mut errors);
    errors.sort_by_key(|error| (error.line, error.column));
    errors.dedup();
    match parsed {
        Some(definition) if errors.is_empty() => Ok(definition),
        _ => Err(cause_of_all_errors(text).map_or(errors, |cause| vec![cause])),
    }
}

/// Reports the first NUL character or Markdown fence, beside which other errors would mislead. A fence hides the
/// indentation, and may come with prose.
fn cause_of_all_errors(text: &str) -> Option<DefinitionError> {
    let mut lines = text.lines().zip(1..).map(|(text, number)| SourceLine { number, text });
    lines.find_map(|raw| {
        let found = raw.text.contains('\0').then_some(LookAlike::Nul).or_else(|| LookAlike::fence(raw.text))?;
        Some(raw.error(raw.text.trim_start(), ErrorKind::LookAlike(found)))
    })
}

/// Parses the definition for writers or, in shared mode, for readers. Continues after an error to find more of them.
fn parse_with_recovery(text: &str, mode: Mode, errors: &mut Vec<DefinitionError>) -> Option<Definition> {
    let start = SourceLine { number: 1, text: "" };
    let mut declared = Declarations::default();
    let blocks = blocks(text, errors);
    let has_readers = blocks.iter().any(|block| block.is_shared);
    let redis_only_header =
        blocks.iter().find(|block| block.is_shared || block.title == "holder").map(|block| (block.header, block.title));
    for block in blocks_for(mode, blocks) {
        let header = SourceLine { text: strip_comment(block.header.text), ..block.header };
        let section_error = declared.add_section(block, errors).err();
        errors.extend(section_error.map(|error| cause_of_error(header).unwrap_or(error)));
    }
    // Report missing sections only if there are no other errors, since a header may just be misspelled.
    let required = [(Section::Acquire, "acquire"), (Section::Release, "release")];
    let mut missing =
        required.into_iter().filter(|(section, _)| declared.commands[section_index(*section)].is_none()).peekable();
    if errors.is_empty() && missing.peek().is_some() {
        errors.extend(missing.map(|(_, section)| start.error("", ErrorKind::MissingSection { section })));
        return None;
    }
    let Declarations {
        commands,
        holder: holder_block,
        parameters,
        scripts,
        renewal,
        renewal_mode,
        reentrant,
        release_needs_hold,
    } = declared;
    let quorum_header = commands.iter().flatten().find(|block| block.title == QUORUM_ACQUIRE).map(|block| block.header);

    let script_lines = scripts.iter().map(|(block, ..)| block.body.iter().map(|raw| raw.number).collect()).collect();
    let script_sources = scripts.iter().map(|(_, name, source)| (name.clone(), source.clone())).collect();
    // If a declaration failed to parse, errors about undefined names may only be its consequence, and are suppressed.
    // An error in a `renew` header does not count, because that header declares no name.
    let declares_no_name = |error: &DefinitionError| {
        matches!(error.kind, ErrorKind::InvalidInterval { .. } | ErrorKind::EmptyRenewSection)
    };
    let mut names_are_known = errors.iter().all(declares_no_name);
    let mut parser = LineParser::new(Scope {
        parameters: parameters.unwrap_or_default(),
        scripts: script_sources,
        variables: Vec::new(),
    });
    let mut sections = [LineRange::default(); 4];
    let mut lines = Vec::new();
    for section in [Section::Acquire, Section::Release, Section::Renew, Section::Check] {
        let Some(block) = &commands[section_index(section)] else { continue };
        let from = lines.len();
        parser.labels = labels(&block.body, from);
        for raw in &block.body {
            if section == Section::Acquire {
                parser.declare_tested_variables(*raw, &block.body);
            }
            match parser.line(section, *raw) {
                Ok(line) => {
                    errors.extend(misleading_word(*raw));
                    lines.push(line);
                }
                Err(error) => {
                    let may_be_cascading = match &error.kind {
                        // A name that is close to a known one is a typo, and so an error of its own.
                        ErrorKind::UnknownPlaceholder { nearest, .. } => nearest.is_none(),
                        ErrorKind::UnknownScript { .. } => true,
                        _ => false,
                    };
                    if names_are_known || !may_be_cascading {
                        errors.push(cause_of_error(*raw).unwrap_or(error));
                    }
                    // The invalid line may have been meant to declare a variable.
                    names_are_known &= !raw.text.contains('=');
                }
            }
        }
        let all_parsed = lines.len() - from == block.body.len();
        if all_parsed {
            // A key such as `<key>` has its own error.
            let is_explained = block.body.iter().any(|raw| misleading_word(*raw).is_some());
            errors.extend(missing_key(section, block, &lines[from..]).filter(|_| !is_explained));
            errors.extend(unused_labels(&block.body, &lines, from));
        }
        link_transactions(&mut lines, from);
        parser.end_section(section);
        sections[section_index(section)] = LineRange { from: from as u16, to: lines.len() as u16 };
    }

    let mut holder = HolderSection::default();
    if let Some(block) = holder_block {
        errors.extend(block.body.iter().filter_map(|raw| match holder.add_line(&parser, *raw, block.is_shared) {
            Ok(()) => misleading_word(*raw),
            Err(error) => cause_of_error(*raw).or(Some(error)),
        }));
    }
    if let Some((header, title)) = redis_only_header
        && lines.iter().any(DefinitionLine::is_sql)
    {
        errors.push(header.error(title, ErrorKind::RequiresRedis));
    }
    let parses_readers = has_readers && mode == Mode::Exclusive && errors.is_empty();
    let shared = if parses_readers { parse_with_recovery(text, Mode::Shared, errors).map(Arc::new) } else { None };

    // Report unused scripts only if every line parsed, since an invalid line may call one.
    if errors.is_empty() && mode == Mode::Exclusive {
        let all_lines = lines.iter().chain(shared.iter().flat_map(|shared| &shared.lines));
        for (block, name, source) in &scripts {
            if !all_lines.clone().any(|line| calls_script(line, source)) {
                errors.push(block.header.error(block.title, ErrorKind::UnusedScript { name: name.clone() }));
            }
        }
    }
    let Scope { parameters, scripts, variables } = parser.into_scope();
    let text = text.into();
    let quorum = quorum_header.is_some();
    let definition = Definition {
        text,
        lines,
        added_renewal: RenewalInterval::TtlFraction(1, 3),
        renewal,
        renewal_mode,
        reentrant,
        release_needs_hold,
        quorum,
        parameters,
        variables,
        scripts,
        script_lines,
        holder,
        shared,
        sections,
    };
    if errors.is_empty() {
        // Every line has parsed, so `definition.lines` has one entry for each of these source lines, in order.
        let sources = commands.iter().flatten().flat_map(|block| &block.body);
        for (index, raw) in sources.enumerate() {
            let mistake = validate::find_mistake(&definition, index);
            errors.extend(mistake.map(|kind| raw.error(raw.text.trim_start(), kind)));
        }
    }
    if let Some(header) = quorum_header
        && errors.is_empty()
        && (mode == Mode::Shared || !can_run_on_quorum(&definition))
    {
        errors.push(header.error(header.text.trim_start(), ErrorKind::InvalidQuorum));
    }
    Some(definition)
}

/// Returns an error if a section sends commands, but none of them refers to the lock's key.
fn missing_key(section: Section, block: &Block, lines: &[DefinitionLine]) -> Option<DefinitionError> {
    // A variable may hold a key that the acquire returned.
    let is_key = |part: &Part| {
        matches!(part, Part::Key | Part::KeyTag)
            || (section != Section::Acquire && matches!(part, Part::Variable(_) | Part::Element(..)))
    };
    if !lines.iter().any(DefinitionLine::is_command) || lines.iter().any(|line| line.sends(is_key) || line.is_sql()) {
        return None;
    }
    let first = block.body.first()?;
    Some(first.error(first.text.trim_start(), ErrorKind::MissingKey { section: section.name() }))
}

fn calls_script(line: &DefinitionLine, source: &Arc<str>) -> bool {
    let mut parts = line.args.iter().flat_map(|argument| argument.parts());
    parts.any(|part| matches!(part, Part::Script(called) | Part::ScriptHash(called, _) if called == source))
}

/// Sets [`DefinitionLine::batch_end`] for each `MULTI ... EXEC` in `lines[from..]`.
fn link_transactions(lines: &mut [DefinitionLine], from: usize) {
    let mut multi = None;
    for index in from..lines.len() {
        match lines[index].verb() {
            Some("MULTI") => multi = Some(index),
            Some("DISCARD") => multi = None,
            Some("EXEC") => {
                let batch = multi.take().unwrap_or(index)..index;
                lines[batch].iter_mut().for_each(|line| line.batch_end = Some(index as u16));
            }
            _ => {}
        }
    }
}

/// Selects the sections for `mode`. Readers use the ordinary section where there is no `shared` one, but never the
/// writers' `holder` section.
fn blocks_for(mode: Mode, mut blocks: Vec<Block<'_>>) -> Vec<Block<'_>> {
    let replaced: Vec<&str> = blocks.iter().filter(|block| block.is_shared).map(|block| keyword(block.title)).collect();
    blocks.retain(|block| match mode {
        Mode::Exclusive => !block.is_shared,
        Mode::Shared => block.is_shared || (block.title != "holder" && !replaced.contains(&keyword(block.title))),
    });
    blocks
}

/// Returns the first word of a title: `release` for `release, reentrant`.
pub(super) fn keyword(title: &str) -> &str {
    title.split([' ', ',']).next().unwrap_or_default()
}

/// Returns whether the definition uses only what the Redlock client, which runs it on each node, supports.
/// The message of [`ErrorKind::InvalidQuorum`] lists the conditions.
fn can_run_on_quorum(definition: &Definition) -> bool {
    [Section::Acquire, Section::Release].into_iter().all(|section| !definition.section(section).is_empty())
        && definition.lines.chunk_by(|line, next| line.section == next.section).all(|lines| lines[0].is_command())
        && !definition.uses(|part| matches!(part, Part::ElapsedMillis | Part::WaitMillis))
        && !definition.lines.iter().any(|line| line.uses_channel() || needs_lasting_variable(definition, line))
        && !definition.is_sql()
        && !definition.reentrant
        && definition.shared.is_none()
        && definition.renewal_mode == RenewalMode::UntilRelease
}

/// Returns whether `line` sets a variable whose value must outlast one run of its section.
///
/// A quorum lock cannot have such a variable: each attempt starts without any, and only a successful one keeps them.
fn needs_lasting_variable(definition: &Definition, line: &DefinitionLine) -> bool {
    let Some(variable) = line.binding else { return false };
    let mut earlier = definition.lines.iter().take_while(|other| other.binding != line.binding);
    let is_read_before_set = earlier.any(|other| other.uses(|part| *part == Part::Variable(variable)));
    let is_set_in_other_section =
        definition.lines.iter().any(|other| other.binding == line.binding && other.section != line.section);
    line.assignment().is_some_and(|assignment| assignment.is_once) || is_read_before_set || is_set_in_other_section
}

impl<'a> Declarations<'a> {
    /// Adds a section. Its body is kept even if the renewal interval is invalid, so that more errors can be reported.
    fn add_section(&mut self, block: Block<'a>, errors: &mut Vec<DefinitionError>) -> Result<(), DefinitionError> {
        let (header, title) = (block.header, block.title);
        let duplicate = || header.error(title, ErrorKind::DuplicateSection { name: title.to_owned() });
        match title.split_whitespace().collect::<Vec<_>>()[..] {
            ["parameters"] => {
                if self.parameters.is_some() {
                    return Err(duplicate());
                }
                self.parameters = Some(parse_parameters(&block.body, errors));
            }
            ["unfinished"] => return Err(header.error(title, ErrorKind::Unfinished)),
            ["holder"] => {
                if self.holder.replace(block).is_some() {
                    return Err(duplicate());
                }
            }
            ["script", name] => {
                if self.scripts.iter().any(|(_, taken, _)| taken == name) {
                    return Err(duplicate());
                }
                let source = parse_script(&block, name);
                self.scripts.push((block, name.to_owned(), source.clone().unwrap_or_default()));
                source?;
            }
            _ => {
                let section = section(&block)?;
                if self.commands[section_index(section)].is_some() {
                    return Err(duplicate());
                }
                let renewal = (section == Section::Renew && title != MANUAL_RENEW).then(|| parse_renew_header(&block));
                let is_empty_renewal = section == Section::Renew && block.body.is_empty();
                self.reentrant |= title == REENTRANT_RELEASE;
                self.release_needs_hold |= matches!(title, REENTRANT_RELEASE | GUARDED_RELEASE);
                self.commands[section_index(section)] = Some(block);
                if let Some((interval, renewal_mode)) = renewal.transpose()? {
                    (self.renewal, self.renewal_mode) = (Some(interval), renewal_mode);
                }
                if is_empty_renewal {
                    return Err(header.error(title, ErrorKind::EmptyRenewSection));
                }
            }
        }
        Ok(())
    }
}

/// Splits the text at its section headers, which are the least indented lines.
///
/// Drops lines outside any section, and comments and blank lines outside scripts. A recognizable header with the wrong
/// indentation or punctuation is reported but still starts a section.
pub(super) fn blocks<'a>(text: &'a str, errors: &mut Vec<DefinitionError>) -> Vec<Block<'a>> {
    let lines = text.lines().zip(1..).map(|(text, number)| SourceLine { number, text: text.trim_end() });
    let has_content = |raw: &SourceLine| !raw.text.is_empty() && !raw.text.trim_start().starts_with('#');
    let margin = lines.clone().filter(has_content).map(SourceLine::indent).min().unwrap_or(0);
    let mut blocks: Vec<Block> = Vec::new();
    // Set after an invalid header, to skip its body without further errors.
    let mut skipping = false;
    for raw in lines {
        let in_script = !skipping && blocks.last().is_some_and(|block| is_script(block.title));
        let is_indented = raw.indent() > margin;
        if !has_content(&raw) {
            if in_script && (raw.text.is_empty() || is_indented) {
                blocks.last_mut().expect("a script's block is open").body.push(raw);
            }
            continue;
        }
        let line = strip_comment(raw.text).trim_start();
        let title = line.strip_suffix([':', '：']).map(str::trim_end);
        let first_word = title.unwrap_or(line).split_whitespace().next().unwrap_or_default();
        let has_keyword = SECTION_KEYWORDS.contains(&first_word);
        // An indented line is a body line, unless it looks like a header, such as `release:`, outside a script.
        if is_indented && (in_script || !has_keyword || title.is_none()) {
            match blocks.last_mut() {
                _ if skipping => {}
                Some(block) => {
                    block.body.push(if in_script { raw } else { SourceLine { text: strip_comment(raw.text), ..raw } })
                }
                None => errors.push(raw.error(line, ErrorKind::OutsideSection)),
            }
            // Before the first header, report only the first line.
            skipping |= blocks.is_empty();
            continue;
        }
        // A stray line has neither the colon nor the keyword of a header. Consecutive ones get a single error.
        let is_stray = title.is_none() && !has_keyword;
        let is_reported = skipping && is_stray;
        let is_valid_header = !is_indented && line.ends_with(':');
        if !is_reported && !is_valid_header {
            let raw = SourceLine { text: strip_comment(raw.text), ..raw };
            errors.push(cause_of_error(raw).unwrap_or_else(|| raw.error(line, ErrorKind::OutsideSection)));
        }
        skipping = is_stray;
        if !skipping {
            let title = title.unwrap_or(line);
            // Scripts and parameters are common to readers and writers, so they have no `shared` form.
            let shared = title
                .strip_prefix("shared ")
                .map(str::trim_start)
                .filter(|title| !matches!(keyword(title), "script" | "parameters"));
            blocks.push(Block {
                header: raw,
                title: shared.unwrap_or(title),
                is_shared: shared.is_some(),
                body: Vec::new(),
            });
        }
    }
    blocks
}

pub(super) fn is_script(title: &str) -> bool {
    title.split_whitespace().next() == Some("script")
}

/// The `release` header of a reentrant lock.
const REENTRANT_RELEASE: &str = "release, reentrant";

/// The `release` header of a client that sends nothing after a failed acquire.
const GUARDED_RELEASE: &str = "release, if acquired";

/// The `acquire` header of a lock on a majority of independent nodes.
const QUORUM_ACQUIRE: &str = "acquire, on a quorum";

/// The `renew` header of a lock without a watchdog.
const MANUAL_RENEW: &str = "renew on request";

fn section(block: &Block) -> Result<Section, DefinitionError> {
    match block.title {
        REENTRANT_RELEASE | GUARDED_RELEASE => return Ok(Section::Release),
        QUORUM_ACQUIRE => return Ok(Section::Acquire),
        _ => {}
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
        // After `script` or `shared`, the mistake is in the rest of the header, so there is no keyword to suggest.
        let nearest = if matches!(first, "script" | "shared") { None } else { nearest(first, SECTION_KEYWORDS) };
        block.header.error(block.title, ErrorKind::UnknownSection { found, nearest })
    })
}

/// Parses the interval and the optional mode in a `renew` header.
fn parse_renew_header(block: &Block) -> Result<(RenewalInterval, RenewalMode), DefinitionError> {
    let found = block.title.strip_prefix("renew").unwrap_or_default().trim();
    let invalid = || block.header.error(block.title, ErrorKind::InvalidInterval { found: found.to_owned() });
    let interval = found.strip_prefix("every ").ok_or_else(invalid)?.trim();
    let (interval, renewal_mode) =
        match interval.split_once(',').map(|(interval, renewal_mode)| (interval.trim_end(), renewal_mode.trim())) {
            Some((interval, "unconditionally")) => (interval, RenewalMode::Unconditional),
            Some((interval, "until expiry")) => (interval, RenewalMode::UntilExpiry),
            Some((interval, "retrying until expiry")) => (interval, RenewalMode::RetryingUntilExpiry),
            _ => (interval, RenewalMode::UntilRelease),
        };
    if let Some(fraction) = interval.strip_prefix("{ttl}") {
        return Ok((parse_fraction(fraction).ok_or_else(invalid)?, renewal_mode));
    }
    let span: Span = interval.parse().map_err(|_| invalid())?;
    if span < Span::from_millis(1) {
        return Err(invalid());
    }
    Ok((RenewalInterval::Fixed(span), renewal_mode))
}

/// Parses the `/3` or `*2/3` after `{ttl}`. The fraction must be between 0 and 1, with a divisor of at most 1,000.
fn parse_fraction(text: &str) -> Option<RenewalInterval> {
    let (factor, divisor) = text.split_once('/')?;
    let factor: u32 = if factor.is_empty() { 1 } else { factor.strip_prefix('*')?.parse().ok()? };
    let divisor: u32 = divisor.parse().ok()?;
    ((1..divisor).contains(&factor) && divisor <= 1_000).then_some(RenewalInterval::TtlFraction(factor, divisor))
}

/// Returns the valid parameters and appends an error for each invalid one.
fn parse_parameters(body: &[SourceLine], errors: &mut Vec<DefinitionError>) -> Vec<(String, LockParameter)> {
    let mut parameters = Vec::new();
    for raw in body {
        match parse_parameter(*raw, &parameters) {
            Ok(parameter) => parameters.push(parameter),
            Err(error) => errors.push(cause_of_error(*raw).unwrap_or(error)),
        }
    }
    parameters
}

fn parse_parameter(
    raw: SourceLine,
    others: &[(String, LockParameter)],
) -> Result<(String, LockParameter), DefinitionError> {
    let line = raw.text.trim_start();
    let invalid_value = |found: &str| raw.error(line, ErrorKind::InvalidValue { found: found.to_owned() });
    let (name, value) = line.split_once('=').ok_or_else(|| invalid_value(line))?;
    let (name, value) = (name.trim_end(), value.trim());
    let taken = others.iter().any(|(other, _)| other == name);
    if is_reserved(name) {
        return Err(raw.error(name, ErrorKind::ReservedName { found: name.to_owned() }));
    }
    if taken || !is_name(name) || others.len() >= usize::from(u8::MAX) {
        return Err(raw.error(name, ErrorKind::InvalidName { found: name.to_owned() }));
    }
    let value = match (value.parse::<i64>(), value.parse::<Span>()) {
        (Ok(number), _) => LockParameter::Integer(number),
        (_, Ok(span)) => LockParameter::Span(span),
        _ => return Err(raw.error(value, ErrorKind::InvalidValue { found: value.to_owned() })),
    };
    Ok((name.to_owned(), value))
}

fn parse_script(block: &Block, name: &str) -> Result<Arc<str>, DefinitionError> {
    if !is_name(name) {
        return Err(block.header.error(name, ErrorKind::InvalidName { found: name.to_owned() }));
    }
    let has_content = |raw: &&SourceLine| !raw.text.is_empty();
    let Some(margin) = block.body.iter().filter(has_content).map(|raw| raw.indent()).min() else {
        return Err(block.header.error(name, ErrorKind::EmptyScript { name: name.to_owned() }));
    };
    let lines: Vec<&str> = block.body.iter().map(|raw| raw.text.get(margin..).unwrap_or_default()).collect();
    let source = lines.join("\n");
    let source = source.trim_end();
    if let Err((line, message)) = script::check(source) {
        let raw = block.body.get(line.saturating_sub(1) as usize).unwrap_or(&block.header);
        return Err(raw.error(raw.text.trim_start(), ErrorKind::Lua { message }));
    }
    Ok(source.into())
}
