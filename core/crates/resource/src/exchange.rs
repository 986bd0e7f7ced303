//! A printed statement or command, with the replies that its sender must handle.

/// One statement or command of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// Its first word, such as `SELECT`.
    pub verb: &'static str,
    /// Its text, with placeholders. A script has several lines.
    pub text: String,
    /// The replies other than plain success.
    pub exits: Vec<Exit>,
    /// Whether a driver that counts changed rows, as some do for MySQL, can report [`Signal::NoMatch`] for a success.
    pub needs_found_rows: bool,
}

/// A reply other than plain success.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exit {
    /// What the client sees.
    pub signal: Signal,
    /// What that says about the request.
    pub meaning: Meaning,
    /// The statement that takes back what the request has done so far.
    pub undo: Option<String>,
}

/// What a client sees of an [`Exit`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// A SELECT returns no row.
    NoRow,
    /// An UPDATE matches no row.
    NoMatch,
    /// An INSERT adds no row.
    NoInsert,
    /// An INSERT fails with MySQL's error 1062.
    DuplicateKey,
    /// The reply of Redis is this word, or starts with it.
    Reply(&'static str),
}

/// What an [`Exit`] says about a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Meaning {
    /// Nothing: the request goes on.
    Harmless,
    /// It has been done before.
    Repeated,
    /// The guard has rejected it.
    Rejected,
    /// It would go beyond the limit, or the claim is taken.
    Refused,
    /// The cell has no row.
    MissingRow,
}
