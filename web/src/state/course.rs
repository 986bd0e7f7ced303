//! The course, which is all lessons in `docs/lessons`, and a teacher's own lesson.

use std::sync::{Arc, LazyLock};

use locklab_core::api::Error;
use locklab_core::i18n::{Language, Text};
use locklab_core::replay::{pack_text, unpack_text};
use locklab_core::teach::lesson::{Lesson, LessonError, with_own_scenarios};
use locklab_core::tr;

/// The stem of a teacher's own lesson is this, followed by its compressed text.
const OWN: &str = "own-";

/// A lesson in both languages. A teacher's own has the same text in both.
#[derive(Debug, PartialEq, Eq)]
pub struct Chapter {
    /// What a route names it by, such as `01-setnx`.
    pub stem: String,
    /// The name of its file.
    pub file_name: String,
    source: Text,
    lessons: [Lesson; 2],
}

impl Chapter {
    /// Reads a teacher's own lesson.
    ///
    /// # Errors
    /// Fails with the line that does not follow the format.
    pub fn own(file_name: &str, text: &str) -> Result<Arc<Chapter>, Error> {
        let lesson = Lesson::parse(text).map_err(|error| error.in_file(file_name, text))?;
        Ok(Arc::new(Chapter {
            stem: [OWN, &pack_text(text)].concat(),
            file_name: file_name.to_owned(),
            source: Text::same(text),
            lessons: [lesson.clone(), lesson],
        }))
    }

    /// Returns the lesson with this stem, if there is one.
    ///
    /// # Errors
    /// Fails if the stem holds an incomplete or invalid lesson.
    pub fn find(stem: &str) -> Result<Option<Arc<Chapter>>, Error> {
        let Some(code) = stem.strip_prefix(OWN) else {
            return Ok(COURSE.iter().find(|chapter| chapter.stem == stem).cloned());
        };
        let text = unpack_text(code).ok_or_else(|| {
            Error::new(tr!("the lesson in this link is incomplete; ask for the whole link, or for the file"))
        })?;
        Chapter::own("lesson.md", &text).map(Some)
    }

    /// Returns whether it is a teacher's own lesson, which is untrusted.
    pub fn is_own(&self) -> bool {
        self.stem.starts_with(OWN)
    }

    /// Returns the lesson in one language.
    pub fn lesson(&self, language: Language) -> &Lesson {
        &self.lessons[language as usize]
    }

    /// Returns the file for a teacher to edit.
    pub fn markdown(&self, language: Language) -> String {
        let source = self.source.in_language(language);
        if self.is_own() { source.to_owned() } else { with_own_scenarios(source, language) }
    }

    pub(super) fn locate(&self, error: LessonError) -> Error {
        error.in_file(&self.file_name, self.source.english())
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
pub static COURSE: LazyLock<Vec<Arc<Chapter>>> = LazyLock::new(|| {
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
        "20-lock-misuse"
        "21-a-lock-is-not-exactly-once"
    };
    let chapter = |(stem, english, chinese): (&str, &str, &str)| {
        let lessons =
            [english, chinese].map(|text| Lesson::parse(text).unwrap_or_else(|error| panic!("{stem}: {error}")));
        Arc::new(Chapter {
            stem: stem.to_owned(),
            file_name: format!("{stem}.md"),
            source: Text::new(english, chinese),
            lessons,
        })
    };
    files.into_iter().map(chapter).collect()
});
