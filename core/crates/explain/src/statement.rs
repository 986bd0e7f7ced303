//! The two wordings of a cause.

use locklab_i18n::Text;

/// States a cause. One that mentions no time has just one wording, and converts from a [`Text`].
#[derive(Clone, Debug)]
pub struct Statement {
    /// The wording with the times at which to look in the timeline.
    pub exact: Text,
    /// The wording for a [story](crate::RootCause::story), which is read without a timeline.
    pub plain: Text,
}

impl Statement {
    pub fn new(exact: Text, plain: Text) -> Statement {
        Statement { exact, plain }
    }

    /// Makes the same change to both wordings.
    pub fn map(&self, change: impl Fn(&Text) -> Text) -> Statement {
        Statement::new(change(&self.exact), change(&self.plain))
    }
}

impl From<Text> for Statement {
    fn from(text: Text) -> Statement {
        Statement::new(text.clone(), text)
    }
}
