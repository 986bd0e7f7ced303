//! The lines of a listing, and the small vocabulary of its branches.

use locklab_history::Ending;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_resource::{ResourceStore, Signal};

/// One line of a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Line {
    /// A step or a statement. A branch refers to it by its `verb`, such as `lock` or `SELECT`.
    Step { verb: Text, text: Text, store: Option<ResourceStore> },
    /// What to do if the step before it does not simply succeed.
    Branch(Branch),
    /// The end of the transaction that a driver begins by itself if autocommit is off.
    DriverCommit,
    /// What to do if something happens at any step, such as a timeout.
    Handler(Text),
}

/// `if no row matched: unlock, fail`
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Branch {
    pub condition: Condition,
    pub actions: Vec<Action>,
    /// See [`locklab_resource::Exchange::needs_found_rows`].
    pub needs_found_rows: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Condition {
    Reply(Signal),
    /// The job's row or key says that this run is done.
    MarkedDone,
    /// The row or the key of this run exists.
    RunFound,
    CacheHit,
    /// The statement returned anything but 1, including NULL.
    NotOne,
    /// The statement returned false.
    False,
    /// This Redis key does not exist.
    Missing(String),
    /// A test of the value that was read.
    Test(String),
    /// The same, unless an earlier delivery of the operation has made its update.
    TestWithoutKey(String),
    /// The lock was not acquired, by a client that waits this long, or without a limit.
    NotLocked(Option<Span>),
    /// The acquire has ended with an error or a timeout.
    LockError,
    LockLost,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// Executes a statement, or a step such as `unlock`.
    Do(Text),
    /// Executes the statement that deletes a key, unless the key was there before.
    DeleteOwnKey(String),
    /// Takes this for the value that is missing.
    Use(String),
    GoOn,
    /// Skips the lines up to and including the next statement with this verb.
    SkipPast(&'static str),
    GoBack {
        verb: Text,
        target: Text,
        not_repeated: Vec<Text>,
        limit: Limit,
    },
    WaitAndRepeat,
    Succeed,
    Refuse,
    /// Ends the operation for good, because another client came first.
    GiveUp,
    /// Gives up in the first delivery. A later one fails, because an earlier one may have left work undone.
    GiveUpUnlessRedelivered,
    Requeue,
    /// Ends with an error, after which a queue delivers the operation again.
    Fail,
}

/// When a client stops going back, and what it does instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Limit {
    None,
    Attempts(u32, Vec<Action>),
    SameDataTwice(Vec<Action>),
}

impl Line {
    pub fn sql(verb: &str, text: Text) -> Line {
        Line::Step { verb: Text::same(verb), text, store: Some(ResourceStore::Database) }
    }

    pub fn step(text: Text) -> Line {
        Line::Step { verb: text.clone(), text, store: None }
    }

    pub fn branch(condition: Condition, actions: Vec<Action>) -> Line {
        Line::Branch(Branch { condition, actions, needs_found_rows: false })
    }

    /// Returns the store to which the line is sent.
    pub fn store(&self) -> Option<ResourceStore> {
        if let Line::Step { store, .. } = self { *store } else { None }
    }

    /// Returns whether this is a branch that jumps to a line with the verb of `other`.
    pub fn jumps_to(&self, other: &Line) -> bool {
        let (Line::Branch(branch), Line::Step { verb, .. }) = (self, other) else { return false };
        branch.actions.iter().any(|action| match action {
            Action::GoBack { verb: target, .. } => target == verb,
            Action::SkipPast(target) => *target == verb.english(),
            _ => false,
        })
    }

    pub fn text(&self) -> Text {
        match self {
            Line::Step { text, .. } | Line::Handler(text) => text.clone(),
            Line::DriverCommit => tr!("COMMIT  -- if autocommit is off"),
            Line::Branch(Branch { condition, actions, .. }) => {
                tr!("listing" => "{condition}: {actions}", condition = condition.text(), actions = sequence(actions))
            }
        }
    }
}

impl Condition {
    fn text(&self) -> Text {
        match self {
            Condition::Reply(Signal::NoRow) => tr!("if there is no row"),
            Condition::Reply(Signal::NoMatch) => tr!("if no row matched"),
            Condition::Reply(Signal::NoInsert) => tr!("if no row was inserted"),
            Condition::Reply(Signal::DuplicateKey) => tr!("if it is a duplicate (error 1062)"),
            Condition::Reply(Signal::Reply(word)) => tr!("if the reply is `{word}`", word),
            Condition::MarkedDone => tr!("if it is marked as done"),
            Condition::RunFound => tr!("if the run was found"),
            Condition::NotOne => tr!("if the result is not 1"),
            Condition::False => tr!("if the result is false"),
            Condition::CacheHit => tr!("if the entry was found"),
            Condition::Missing(key) => tr!("if {key} is missing", key),
            Condition::Test(test) => tr!("if {test}", test),
            Condition::TestWithoutKey(test) => tr!("if {test} and the operation's key was not found", test),
            Condition::NotLocked(None) => tr!("if locking fails"),
            Condition::NotLocked(Some(Span::ZERO)) => tr!("if another client has the lock"),
            Condition::NotLocked(Some(wait)) => tr!("if the lock is still taken after {wait}", wait),
            Condition::LockError => tr!("if locking ends with an error or a timeout"),
            Condition::LockLost => tr!("if the lock is lost"),
        }
    }
}

impl Action {
    /// Returns how a pass ends whose last action this is.
    pub fn ending(&self) -> Ending {
        if matches!(self, Action::Fail | Action::Requeue) { Ending::Error } else { Ending::Normal }
    }

    pub fn roll_back() -> Action {
        Action::Do(Text::same("ROLLBACK"))
    }

    fn text(&self) -> Text {
        match self {
            Action::Do(text) => text.clone(),
            Action::DeleteOwnKey(statement) => tr!("{statement} (only if you inserted it)", statement),
            Action::Use(value) => tr!("listing" => "use {value}", value),
            Action::GoOn => tr!("listing" => "go on"),
            Action::SkipPast(verb) => tr!("jump past the {verb} below", verb),
            Action::GoBack { target, not_repeated, limit, .. } => limit.apply_to(match &not_repeated[..] {
                [] => tr!("go back to {target}", target),
                _ => tr!("go back to {target} but do not repeat {not_repeated}", target, not_repeated),
            }),
            Action::WaitAndRepeat => tr!("wait and try again"),
            Action::Succeed => tr!("return success"),
            Action::Refuse => tr!("refuse the request"),
            Action::GiveUp => tr!("listing" => "give up"),
            Action::GiveUpUnlessRedelivered => tr!("give up (in a redelivery, return an error)"),
            Action::Requeue => tr!("put the message back"),
            Action::Fail => tr!("return an error"),
        }
    }
}

impl Limit {
    pub fn apply_to(&self, retry: Text) -> Text {
        match self {
            Limit::None => retry,
            Limit::Attempts(n, end) => tr!("{retry} (after attempt {n}: {end})", retry, n, end = sequence(end)),
            Limit::SameDataTwice(end) => {
                tr!("{retry} (if the same data fails twice: {end})", retry, end = sequence(end))
            }
        }
    }
}

fn sequence(actions: &[Action]) -> Text {
    Text::join_clauses(actions.iter().map(Action::text))
}

/// The lines of a program so far, each with the index of the client's step that it belongs to.
#[derive(Default)]
pub(super) struct Lines(pub Vec<(usize, Line)>);

impl Lines {
    pub fn push(&mut self, step: usize, line: Line) {
        self.0.push((step, line));
    }

    /// Returns the verb and the name of the line with which a step begins, such as "the first SELECT". A step without
    /// lines stands for the next.
    pub fn start_of(&self, step: usize) -> (Text, Text) {
        let position = self.verbs().take_while(|(owner, _)| *owner < step).count();
        (self.verb(position).clone(), self.name(position))
    }

    /// Names all lines of a step.
    pub fn all_of(&self, step: usize) -> impl Iterator<Item = Text> {
        self.verbs().enumerate().filter(move |(_, (owner, _))| *owner == step).map(|(position, _)| self.name(position))
    }

    fn verb(&self, position: usize) -> &Text {
        self.verbs().nth(position).expect("a branch refers to a line above it").1
    }

    fn name(&self, position: usize) -> Text {
        let verb = self.verb(position);
        let number = self.verbs().take(position + 1).filter(|(_, other)| *other == verb).count();
        match number {
            _ if self.verbs().filter(|(_, other)| *other == verb).count() == 1 => tr!("listing" => "the {verb}", verb),
            1 => tr!("the first {verb}", verb),
            2 => tr!("the second {verb}", verb),
            _ => tr!("{verb} number {number}", verb, number = number as u64),
        }
    }

    fn verbs(&self) -> impl Iterator<Item = (usize, &Text)> {
        self.0.iter().filter_map(|(step, line)| match line {
            Line::Step { verb, .. } => Some((*step, verb)),
            Line::Branch(_) | Line::DriverCommit | Line::Handler(_) => None,
        })
    }
}
