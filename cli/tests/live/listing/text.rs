//! Reads the English text of a listing. It shares nothing with the code that prints it, and panics on unknown words.

/// The program before or after the change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    Old,
    New,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Line {
    Lock,
    Unlock,
    Work,
    Call {
        key: Option<String>,
    },
    /// A statement, with the comment that says what it stands for, such as `unlock`.
    Sql {
        statement: String,
        label: String,
    },
    Redis {
        words: Vec<String>,
        script: String,
    },
    Branch(Condition, Vec<Action>),
    /// A COMMIT that is sent only if autocommit is off.
    DriverCommit,
    /// The statement that renews the lease during the work.
    Renewal(String),
    Redelivery,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    NoRow,
    Duplicate,
    Reply(String),
    KeyFound,
    MarkedDone,
    EntryFound,
    /// The Redis key of this variable is missing.
    Missing(String),
    LockTaken,
    Test {
        words: [String; 3],
        unless_key_found: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Sql(String),
    Unlock,
    GoOn,
    Use(String),
    SkipPast(String),
    /// Goes back to the line with this verb and index.
    GoBack {
        verb: String,
        index: usize,
        limit: Limit,
    },
    TryAgain,
    Succeed,
    Stop,
}

/// When a client stops going back, and what it does instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Limit {
    None,
    Attempts(usize, Vec<Action>),
    SameDataTwice(Vec<Action>),
}

/// What a line does, in the terms of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Lock,
    Read,
    Work,
    Update,
    Call,
    Commit,
    Unlock,
}

/// Iterates over the lines that one side of a diff has.
pub fn lines_of(diff: &str, side: Side) -> impl Iterator<Item = &str> {
    diff.lines().filter_map(move |line| match (line.split_at(2), side) {
        (("  ", text), _) | (("- ", text), Side::Old) | (("+ ", text), Side::New) => Some(text),
        (("- " | "+ ", _), _) => None,
        _ => panic!("not a line of a diff: {line}"),
    })
}

pub fn parse(diff: &str, side: Side) -> Vec<Line> {
    let mut lines = Vec::new();
    for text in lines_of(diff, side) {
        match lines.last_mut() {
            Some(Line::Redis { script, .. }) if text.starts_with(' ') => script.extend([text, "\n"]),
            _ => lines.extend(line(text)),
        }
    }
    lines
}

impl Line {
    pub fn verb(&self) -> &str {
        match self {
            Line::Lock => "lock",
            Line::Sql { statement, .. } => first_word(statement),
            Line::Redis { words, .. } => &words[0],
            _ => "",
        }
    }

    pub fn step(&self) -> Option<Step> {
        match self {
            Line::Lock => Some(Step::Lock),
            Line::Unlock => Some(Step::Unlock),
            Line::Work => Some(Step::Work),
            Line::Call { .. } => Some(Step::Call),
            Line::Sql { label, .. } if label == "lock" => Some(Step::Lock),
            Line::Sql { label, .. } if label == "unlock" => Some(Step::Unlock),
            Line::Sql { statement, .. } => match self.verb() {
                _ if [":operation_id", ":parent_id", "_claims"].iter().any(|it| statement.contains(it)) => None,
                "SELECT" => Some(Step::Read),
                "INSERT" => Some(Step::Update),
                "UPDATE" if statement.contains("SET value") => Some(Step::Update),
                "UPDATE" if statement.contains("RETURNING") => Some(Step::Read),
                "COMMIT" => Some(Step::Commit),
                _ => None,
            },
            Line::Redis { script, .. } => match self.verb() {
                "EVAL" if script.contains("MGET") => Some(Step::Read),
                "GET" | "MGET" => Some(Step::Read),
                "EXPIRE" => None,
                _ => Some(Step::Update),
            },
            Line::Branch(..) | Line::DriverCommit | Line::Renewal(_) | Line::Redelivery => None,
        }
    }

    /// Returns whether the line completes the step before it, so that no other client gets a turn in between.
    pub fn is_follow_up(&self) -> bool {
        match self {
            Line::Sql { statement, .. } => statement.starts_with("SELECT id ") && self.step().is_none(),
            Line::Branch(..) | Line::DriverCommit => true,
            _ => self.verb() == "EXPIRE",
        }
    }
}

fn line(text: &str) -> Option<Line> {
    Some(match first_word(text) {
        "lock" if text == "lock" || text.starts_with("lock (") => Line::Lock,
        _ if text == "unlock" => Line::Unlock,
        _ if text == "work" => Line::Work,
        _ if text == "call the third party" => Line::Call { key: None },
        "call" => Line::Call { key: Some(after(text, "call the third party with the idempotency key ").into()) },
        _ if text == "COMMIT  -- if autocommit is off" => Line::DriverCommit,
        "BEGIN" | "COMMIT" | "SELECT" | "INSERT" | "UPDATE" => {
            let (statement, comment) = text.split_once("  -- ").unwrap_or((text, ""));
            Line::Sql { statement: statement.into(), label: first_word(comment).into() }
        }
        "GET" | "MGET" | "SET" | "MSET" | "INCRBY" | "EXPIRE" | "EVAL" => {
            Line::Redis { words: text.split(' ').map(String::from).collect(), script: String::new() }
        }
        "if" => {
            let (test, then) = after(text, "if ").split_once(": ").expect(text);
            Line::Branch(condition(test), actions(then))
        }
        _ if text.starts_with("on a crash, error or timeout: a durable queue redelivers") => Line::Redelivery,
        _ if text.starts_with("on each renewal: ") => Line::Renewal(after(text, "on each renewal: ").into()),
        // The forced orders have none of these.
        _ if ["on a timeout: ", "on a deadlock: ", "on losing the lock: "].iter().any(|it| text.starts_with(it)) => {
            return None;
        }
        _ => panic!("unknown line: {text}"),
    })
}

fn condition(text: &str) -> Condition {
    match text {
        "there is no row" | "no row matched" | "no row was inserted" => Condition::NoRow,
        "it is a duplicate (error 1062)" => Condition::Duplicate,
        "the run was found" => Condition::KeyFound,
        "it is marked as done" => Condition::MarkedDone,
        "the result is not 1" => {
            Condition::Test { words: ["result", "<>", "1"].map(String::from), unless_key_found: false }
        }
        "the result is false" => {
            Condition::Test { words: ["result", "<>", "'t'"].map(String::from), unless_key_found: false }
        }
        "the entry was found" => Condition::EntryFound,
        "another client has the lock" => Condition::LockTaken,
        _ => {
            let test = text.trim_end_matches(" and the operation's key was not found");
            match Vec::from_iter(test.split(' '))[..] {
                ["the", "reply", "is", word] => Condition::Reply(word.trim_matches('`').into()),
                [key, "is", "missing"] => Condition::Missing(key.rsplit(':').next().unwrap().into()),
                [left, operator @ ("<" | ">=" | "<>"), right] => {
                    Condition::Test { words: [left, operator, right].map(String::from), unless_key_found: test != text }
                }
                _ => panic!("unknown condition: {text}"),
            }
        }
    }
}

fn actions(text: &str) -> Vec<Action> {
    let (text, limit) = if let Some((text, rest)) = text.split_once(" (if the same data fails twice: ") {
        (text, Limit::SameDataTwice(actions(rest.trim_end_matches(')'))))
    } else if let Some((text, rest)) = text.split_once(" (after attempt ") {
        let (attempts, rest) = rest.split_once(": ").expect(rest);
        (text, Limit::Attempts(attempts.parse().expect(attempts), actions(rest.trim_end_matches(')'))))
    } else {
        (text, Limit::None)
    };
    text.split(", ").map(|text| action(text, &limit)).collect()
}

fn action(text: &str, limit: &Limit) -> Action {
    match Vec::from_iter(text.split(' '))[..] {
        ["ROLLBACK"] | ["DELETE", ..] => Action::Sql(text.into()),
        ["unlock"] => Action::Unlock,
        ["go", "on"] => Action::GoOn,
        ["use", value] => Action::Use(value.into()),
        ["jump", "past", "the", verb, "below"] => Action::SkipPast(verb.into()),
        ["go", "back", "to", "the", verb] | ["go", "back", "to", "the", "first" | "second", verb] => {
            Action::GoBack { verb: verb.into(), index: text.contains("second").into(), limit: limit.clone() }
        }
        ["wait", "and", "try", "again"] => Action::TryAgain,
        ["return", "success"] => Action::Succeed,
        ["return", "an", "error"] | ["refuse", "the", "request"] | ["give", "up"] => Action::Stop,
        _ => panic!("unknown action: {text}"),
    }
}

fn first_word(text: &str) -> &str {
    text.split(' ').next().unwrap()
}

fn after<'t>(text: &'t str, prefix: &str) -> &'t str {
    text.strip_prefix(prefix).unwrap_or_else(|| panic!("unknown words: {text}"))
}
