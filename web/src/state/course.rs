//! The lessons in `docs/lessons`, and the tour, which is a short path through them.

use std::sync::LazyLock;

use locklab_core::i18n::{Language, Text};
use locklab_core::teach::lesson::Lesson;
use locklab_core::tr;

/// A lesson in both languages.
#[derive(Debug, PartialEq, Eq)]
pub struct Chapter {
    /// The stem of its file name, which is also its route.
    pub stem: &'static str,
    english: Lesson,
    chinese: Lesson,
}

impl Chapter {
    /// Looks up a lesson by its stem.
    pub fn find(stem: &str) -> Option<&'static Chapter> {
        COURSE.iter().find(|chapter| chapter.stem == stem)
    }

    /// Returns the lesson in one language.
    pub fn lesson(&self, language: Language) -> &Lesson {
        match language {
            Language::English => &self.english,
            Language::Chinese => &self.chinese,
        }
    }

    /// Returns one part of the lesson in both languages.
    pub fn text(&self, part: impl Fn(&Lesson) -> &str) -> Text {
        Text::from_fn(|language| part(self.lesson(language)).to_owned())
    }
}

macro_rules! course {
    ($($stem:literal)*) => {
        [$((
            $stem,
            include_str!(concat!("../../../docs/lessons/", $stem, ".md")),
            include_str!(concat!("../../../docs/zh/lessons/", $stem, ".md")),
        )),*]
    };
}

/// All lessons. The index of each is its number.
pub static COURSE: LazyLock<Vec<Chapter>> = LazyLock::new(|| {
    let files = course! {
        "00-lost-update"
        "01-setnx"
        "02-setnx-and-expire"
        "03-foreign-release"
        "04-get-then-del"
        "05-a-lease-is-not-a-mutex"
        "06-check-then-act"
        "07-the-watchdog"
        "08-watchdog-limits"
        "09-fencing"
        "10-token-requirements"
        "11-failover"
        "12-redlock"
        "13-redlock-pauses"
        "14-redlock-clocks"
        "15-zookeeper"
        "16-database-locks"
        "17-deadlock"
        "18-do-you-need-a-lock"
        "19-sentinel-and-cluster"
    };
    let chapter = |(stem, english, chinese)| {
        let parse = |text, language| Lesson::parse(text, language).unwrap_or_else(|error| panic!("{stem}: {error}"));
        Chapter { stem, english: parse(english, Language::English), chinese: parse(chinese, Language::Chinese) }
    };
    files.into_iter().map(chapter).collect()
});

/// A stop of the tour.
#[derive(Debug, PartialEq, Eq)]
pub struct Stop {
    /// The short name, such as `v3`.
    pub name: Text,
    /// The stem of its lesson, or [`TABLE`].
    pub stem: &'static str,
}

/// The stop that shows the comparison table instead of a lesson.
pub const TABLE: &str = "table";

/// The stops in order. A stop's lesson uses no term that it or an earlier stop does not introduce.
pub static TOUR: LazyLock<[Stop; 11]> = LazyLock::new(|| {
    [
        (tr!("stop" => "Start"), "00-lost-update"),
        (Text::same("v1"), "01-setnx"),
        (Text::same("v2"), "02-setnx-and-expire"),
        (Text::same("v3"), "03-foreign-release"),
        (Text::same("v4"), "07-the-watchdog"),
        (Text::same("v5"), "08-watchdog-limits"),
        (tr!("Fencing"), "09-fencing"),
        (tr!("Failover"), "11-failover"),
        (Text::same("Redlock"), "14-redlock-clocks"),
        (tr!("stop" => "Table"), TABLE),
        (tr!("stop" => "No lock?"), "18-do-you-need-a-lock"),
    ]
    .map(|(name, stem)| Stop { name, stem })
});
