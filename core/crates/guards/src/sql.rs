//! The parts of a SQL statement that a guard can add: assignments and conditions.
//!
//! ```
//! use locklab_guards::sql::{Comparison, Condition};
//! use locklab_guards::{Parameter, Rendering, Style, Value};
//!
//! let condition = Condition::new("fence", Comparison::AtMost, Parameter::new("token", Value::Integer(34)));
//! assert_eq!(condition.render(Rendering::Values), "fence <= 34");
//! assert_eq!(condition.render(Rendering::Placeholders(Style::default())), "fence <= :token");
//! ```

use crate::value::{Parameter, Rendering, Value};

/// What a guard adds to the UPDATE of a row. The data is in the column `value`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Clauses {
    /// The additions to `SET`.
    pub assignments: Vec<Assignment>,
    /// The additions to `WHERE`. If one is false, no row matches, which is a rejection.
    pub conditions: Vec<Condition>,
}

/// `column = expression`, after `SET`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// The column.
    pub column: &'static str,
    /// Its new value.
    pub expression: Expression,
}

impl Assignment {
    /// Creates an assignment of an [`Expression`], a [`Parameter`] or a constant [`Value`].
    pub fn new(column: &'static str, expression: impl Into<Expression>) -> Assignment {
        Assignment { column, expression: expression.into() }
    }

    /// Returns the SQL.
    pub fn render(&self, rendering: Rendering) -> String {
        format!("{} = {}", self.column, self.expression.render(rendering))
    }
}

/// A comparison of a column with an expression, after `WHERE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The left operand.
    pub column: &'static str,
    /// The operator.
    pub comparison: Comparison,
    /// The right operand.
    pub expression: Expression,
}

impl Condition {
    /// Creates a comparison with an [`Expression`], a [`Parameter`] or a constant [`Value`].
    pub fn new(column: &'static str, comparison: Comparison, expression: impl Into<Expression>) -> Condition {
        Condition { column, comparison, expression: expression.into() }
    }

    /// Returns the SQL.
    pub fn render(&self, rendering: Rendering) -> String {
        let symbol = match self.comparison {
            Comparison::Below => "<",
            Comparison::AtMost => "<=",
            Comparison::Equal => "=",
            Comparison::AtLeast => ">=",
        };
        format!("{} {symbol} {}", self.column, self.expression.render(rendering))
    }
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// `<`
    Below,
    /// `<=`
    AtMost,
    /// `=`
    Equal,
    /// `>=`
    AtLeast,
}

/// A scalar expression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expression {
    /// A column of the row.
    Column(&'static str),
    /// A value that is the same in every request.
    Constant(Value),
    /// A value that differs between requests.
    Parameter(Parameter),
    /// `column + expression`
    Plus(&'static str, Box<Expression>),
    /// `column - expression`
    Minus(&'static str, Box<Expression>),
    /// The words in a column, followed by one more.
    AppendWord(&'static str, Box<Expression>),
}

impl Expression {
    /// Returns `column + 1`.
    pub fn increment(column: &'static str) -> Expression {
        Expression::Plus(column, Box::new(Value::Integer(1).into()))
    }

    /// Returns the SQL.
    pub fn render(&self, rendering: Rendering) -> String {
        match self {
            Expression::Column(column) => (*column).to_owned(),
            Expression::Constant(value) => literal(value),
            Expression::Parameter(parameter) => match rendering {
                Rendering::Values => literal(&parameter.value),
                Rendering::Placeholders(style) => parameter.placeholder(style),
            },
            Expression::Plus(column, right) => format!("{column} + {}", right.render(rendering)),
            Expression::Minus(column, right) => format!("{column} - {}", right.render(rendering)),
            Expression::AppendWord(column, word) => {
                format!("trim({})", rendering.dialect().concatenate(&[column, "' '", &word.render(rendering)]))
            }
        }
    }
}

impl From<Value> for Expression {
    fn from(value: Value) -> Expression {
        Expression::Constant(value)
    }
}

impl From<Parameter> for Expression {
    fn from(parameter: Parameter) -> Expression {
        Expression::Parameter(parameter)
    }
}

/// Returns a value as a SQL literal: `34`, or `'it''s'`.
pub fn literal(value: &Value) -> String {
    match value {
        Value::Integer(number) => number.to_string(),
        Value::Text(text) => format!("'{}'", text.replace('\'', "''")),
    }
}
