//! What a broken promise meant for the data, in a few words: a lock may break without harm, where the resource refuses.

use super::{Amount, Property, Report, Verdict};
use crate::history::{Guard, History};
use crate::i18n::{Language, Localize, Text};
use crate::tr;

impl Report {
    /// What the run means for the data, as it follows the word "data", where something was broken and the resource can tell.
    pub fn consequence(&self, history: &History) -> Option<Text> {
        self.broken().next()?;
        let verdicts = Property::OF_DATA.map(|rule| self.verdict(rule));
        if verdicts.contains(&&Verdict::Unknown) {
            return None;
        }
        let harm: Vec<Text> = self.harm(history).into_iter().map(|rule| self.harmed(rule)).collect();
        if !harm.is_empty() {
            return Some(tr!("harmed: {harm}", "受损：{harm}", harm = Text::joined(harm)));
        }
        let is_tested = |verdict: &&Verdict| matches!(verdict, Verdict::Holds | Verdict::Broken { .. });
        verdicts.iter().any(is_tested).then(|| match self.withstood(history) {
            None => tr!("unharmed", "无损"),
            Some(told) => tr!("unharmed: {told}", "无损：{told}", told),
        })
    }

    /// How a broken property harmed the data.
    fn harmed(&self, rule: Property) -> Text {
        match rule {
            Property::NoStaleWrite => counted(
                self.count("stale_writes"),
                ["late write accepted", "late writes accepted"],
                "接受了",
                "次迟到的写入",
            ),
            Property::NoLostUpdate => {
                counted(self.count("lost_updates"), ["update lost", "updates lost"], "丢失了", "次更新")
            }
            Property::NoOversell => {
                counted(self.count("oversold"), ["sold that was not there", "sold that were not there"], "超卖了", "件")
            }
            _ => tr!("the job was not done exactly once", "任务没有恰好执行一次"),
        }
    }

    /// What the resource refused, or accepted without harm; `None`: nothing of the kind.
    fn withstood(&self, history: &History) -> Option<Text> {
        let (refused, refused_zh) = match history.header.resource.guard {
            Guard::Fencing => (["late write refused", "late writes refused"], "次迟到的写入"),
            _ => (["write refused", "writes refused"], "次写入"),
        };
        let late =
            ["late write accepted, made from the newest version", "late writes accepted, made from the newest version"];
        let told = [
            (self.count("rejected_writes"), refused, ["资源拒绝了", refused_zh]),
            (self.count("stale_writes"), late, ["接受了", "次迟到但基于最新版本的写入"]),
        ];
        let told = told.into_iter().filter(|(count, ..)| *count > 0);
        let told = told.map(|(count, things, [before, after])| counted(count, things, before, after));
        told.reduce(|left, right| tr!("{left}, {right}", "{left}，{right}", left, right))
    }

    fn count(&self, total: &str) -> u64 {
        match self.totals.by_name(total) {
            Ok(Amount::Count(count)) => count,
            _ => 0,
        }
    }
}

/// A number of things, in English as one or several of them, in Chinese between two words.
fn counted(count: u64, [one, many]: [&str; 2], before: &str, after: &str) -> Text {
    let things = if count == 1 { one } else { many };
    let number = |language| count.localize(language);
    Text::new(
        format!("{} {things}", number(Language::English)),
        format!("{before} {} {after}", number(Language::Chinese)),
    )
}
