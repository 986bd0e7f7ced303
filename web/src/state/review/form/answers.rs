//! Lets an answer of the form be taken back.
//!
//! An answer can change more than its own key: a schedule ends a queue, and etcd replaces Sentinel. The opposite answer
//! therefore does not edit the present text. It returns to the text before the first answer, and gives the later ones
//! again, as far as the form still asks their questions.

use std::mem::discriminant;

use locklab_core::api::{Error, ScenarioSource};
use locklab_core::locks;
use locklab_core::scenario::{Adaptation, Scenario};

use super::write::set_lock;
use super::{Answer, FormEdit, Question};
use crate::state::shared::work::UNNAMED;

/// A text, and the answers that have led to it since its last other change.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Answers {
    given: Vec<Given>,
    text: String,
    /// The opposite of the last answer, and what that leads back to. The last answer may have dropped others.
    before: Option<Box<(Answer, Answers)>>,
}

#[derive(Clone, Debug, PartialEq)]
struct Given {
    /// The question in English. Two kinds of answer can have one, as a TTL and a fixed lease do.
    label: String,
    /// What the form showed, and the text that it showed it for.
    former: Answer,
    former_text: String,
    answer: Answer,
}

impl Answers {
    pub(in crate::state) fn new(text: String) -> Answers {
        Answers { text, ..Answers::default() }
    }

    pub(in crate::state) fn text(&self) -> &str {
        &self.text
    }

    /// Returns these answers, unless the design has changed to another `text` in some other way.
    pub(in crate::state) fn of(&self, text: &str) -> Option<&Answers> {
        (self.text == text).then_some(self)
    }

    pub(in crate::state) fn first_text(&self) -> Option<&str> {
        Some(&self.given.first()?.former_text)
    }

    /// Returns what else the last answer has changed, if that named a lock.
    pub(in crate::state) fn adaptations(&self) -> Vec<Adaptation> {
        let Some(Given { answer: Answer::Lock(name), former_text, .. }) = self.given.last() else { return Vec::new() };
        let former = Scenario::parse(UNNAMED, former_text).ok().zip(locks::lookup(name));
        former.map(|(mut scenario, lock)| set_lock(&mut scenario, lock)).unwrap_or_default()
    }

    /// Adds an answer. Fails if the design does not allow it.
    pub(in crate::state) fn and(mut self, answer: Answer) -> Result<Answers, Error> {
        let opposite = self.before.take().filter(|before| before.0 == answer);
        let before = self.question_of(&answer).map(|question| Box::new((question.answer, self.clone())));
        let answers = match opposite {
            Some(opposite) => opposite.1,
            None => self.revise(answer)?,
        };
        Ok(Answers { before, ..answers })
    }

    fn revise(mut self, answer: Answer) -> Result<Answers, Error> {
        let is_same_question = |given: &Given| discriminant(&given.answer) == discriminant(&answer);
        if let Some(index) = self.given.iter().rposition(|given| given.former == answer) {
            let later = self.given.split_off(index);
            self.text.clone_from(&later[0].former_text);
            return Ok(later.into_iter().filter(|given| !is_same_question(given)).fold(self, Answers::repeat));
        }
        // Going through a menu leaves no trace of the options on the way.
        if let Some(last) = self.given.pop_if(|last| is_same_question(last)) {
            self.text = last.former_text;
        }
        self.give(answer)
    }

    fn give(mut self, answer: Answer) -> Result<Answers, Error> {
        let asked = self.question_of(&answer);
        if asked.as_ref().is_some_and(|question| question.answer == answer) {
            return Ok(self);
        }
        let text = FormEdit::Answer(answer.clone()).apply(&ScenarioSource::new(UNNAMED, &self.text))?;
        let Some(question) = asked else { return Ok(Answers::new(text)) };
        let (label, former_text) =
            (question.label.text().english().to_owned(), std::mem::replace(&mut self.text, text));
        self.given.push(Given { label, former: question.answer, former_text, answer });
        Ok(self)
    }

    fn repeat(self, given: Given) -> Answers {
        let asked = self.questions().into_iter().find(|question| question.label.text().english() == given.label);
        let answer = asked.and_then(|question| question.parse(&given.answer.value()).ok());
        answer.and_then(|answer| self.clone().give(answer).ok()).unwrap_or(self)
    }

    fn question_of(&self, answer: &Answer) -> Option<Question> {
        self.questions().into_iter().find(|question| discriminant(&question.answer) == discriminant(answer))
    }

    fn questions(&self) -> Vec<Question> {
        let Ok(scenario) = Scenario::parse(UNNAMED, &self.text) else { return Vec::new() };
        [vec![Question::lock(&scenario)], Question::all(&scenario)].concat()
    }
}
