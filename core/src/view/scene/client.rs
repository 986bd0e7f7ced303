//! What clients do and believe.

use super::build::{Builder, Open};
use super::messages;
use super::{BarKind, Element, MarkKind, Point, Tone, Weight, Whose};
use crate::history::{ClientEvent, LeaveReason, LockEvent, Refusal};
use crate::i18n::{Short, Text};
use crate::time::Span;
use crate::tr;
use crate::wire::{ClientId, LockId};

impl Builder<'_> {
    pub(super) fn client(&mut self, point: Point, client: ClientId, event: &ClientEvent) -> Element {
        let name = self.names.client(client);
        let whose = Whose::Client(client);
        let tone = Tone::Client(client);
        match event {
            ClientEvent::Started { run } => self.note(
                whose,
                point,
                Weight::Quiet,
                tr!("{name} begins (run {run})", "{name} 开始（第 {run} 次）", name, run),
            ),
            ClientEvent::Step { step } => {
                self.close(Open::Work(client), point);
                if let Ok(span) = step.parse() {
                    let long = Short(span);
                    let words = tr!("{name} works for {long}", "{name} 工作 {long}", name, long);
                    return self.open(
                        Open::Work(client),
                        whose,
                        0,
                        BarKind::Work,
                        tone,
                        point,
                        tr!("{long}", "{long}", long),
                        words,
                    );
                }
                self.note(whose, point, Weight::Quiet, tr!("{name}: {step}", "{name}：{step}", name, step))
            }
            ClientEvent::Entered { lock, hold, .. } => self.entered(point, client, *lock, *hold),
            ClientEvent::Left { lock, hold, why } => {
                self.close(Open::Section(client, *lock, *hold), point);
                self.close(Open::Work(client), point);
                let weight = if *why == LeaveReason::Died { Weight::Quiet } else { Weight::Plain };
                self.mark(whose, point, MarkKind::Left, tone, weight, Text::default(), messages::left(&name, *why))
            }
            ClientEvent::Lock { lock, event } => self.lock_event(point, client, *lock, event),
            ClientEvent::Asked { request, operation, cell } => self.asked(point, client, *request, *operation, *cell),
            ClientEvent::Answered { request, .. } => self.answered(point, client, *request, true),
            ClientEvent::Unanswered { request } => self.answered(point, client, *request, false),
            ClientEvent::Finished { done } => {
                self.close(Open::Work(client), point);
                match done {
                    true => self.note(whose, point, Weight::Quiet, tr!("{name} is done", "{name} 完成", name)),
                    false => {
                        let words = tr!("{name} gives up its work", "{name} 放弃了它的工作", name);
                        self.mark(
                            whose,
                            point,
                            MarkKind::Refused,
                            tone,
                            Weight::Plain,
                            Text::new("gives up", "放弃"),
                            words,
                        )
                    }
                }
            }
        }
    }

    fn entered(&mut self, point: Point, client: ClientId, lock: LockId, hold: u32) -> Element {
        let name = self.names.client(client);
        let (whose, tone) = (Whose::Client(client), Tone::Client(client));
        self.close(Open::Waiting(client, lock), point);
        let row = self.row(client, lock);
        let key = Open::Section(client, lock, hold);
        if !self.open.contains_key(&key) {
            let words = tr!(
                "{name} acts as holder (hold {hold})",
                "{name} 以持有者身份行事（第 {hold} 次持有）",
                name,
                hold = hold.to_string()
            );
            self.open(key, whose, row, BarKind::Section, tone, point, Text::same(&name), words);
        }
        let label = Text::new("enters", "进入");
        match self.acquired.remove(&(client, lock)) {
            Some(index) => {
                let mark = &mut self.scene.marks[index as usize];
                (mark.at, mark.kind, mark.weight, mark.label) = (point, MarkKind::Entered, Weight::Loud, label);
                Element::Mark(index)
            }
            None => {
                let words = tr!("{name} ENTERS", "{name} 进入临界区", name);
                self.mark(whose, point, MarkKind::Entered, tone, Weight::Loud, label, words)
            }
        }
    }

    /// The row of a client's lane on which one of its locks is drawn: in the order in which it first wants them.
    fn row(&mut self, client: ClientId, lock: LockId) -> u8 {
        let locks = self.rows.entry(client).or_default();
        let row = locks.iter().position(|known| *known == lock).unwrap_or(locks.len());
        if row == locks.len() {
            locks.push(lock);
        }
        row.min(7) as u8
    }

    fn lock_event(&mut self, point: Point, client: ClientId, lock: LockId, event: &LockEvent) -> Element {
        let name = self.names.client(client);
        let (whose, tone) = (Whose::Client(client), Tone::Client(client));
        let empty = Text::default();
        let of = self.section_of(lock);
        let believed = |span: Option<Span>| match span {
            Some(span) => tr!(", sure of the lock for {span}", "，自认为还能持有 {span}", span = Short(span)),
            None => Text::default(),
        };
        match event {
            LockEvent::Acquiring => {
                let words = tr!("{name} wants the lock", "{name} 想要锁", name);
                let row = self.row(client, lock);
                self.open(Open::Waiting(client, lock), whose, row, BarKind::Waiting, tone, point, empty, words)
            }
            LockEvent::Checked => {
                self.note(whose, point, Weight::Quiet, tr!("{name} reads its clock", "{name} 看自己的时钟", name))
            }
            LockEvent::Acquired { token, valid_for } => {
                self.close(Open::Waiting(client, lock), point);
                let (token_en, token_zh) = self.shown_token(token.as_ref()).map_or_else(Default::default, |token| {
                    (format!(" with token {token}"), format!("，令牌为 {token}"))
                });
                let believed = believed(*valid_for);
                let words = Text::new(
                    format!("{name} ENTERS{}{token_en}{}", of.en, believed.en),
                    format!("{name} 进入临界区{}{token_zh}{}", of.zh, believed.zh),
                );
                let element = self.mark(whose, point, MarkKind::Note, tone, Weight::Plain, empty, words);
                if let Element::Mark(index) = element {
                    self.acquired.insert((client, lock), index);
                }
                element
            }
            LockEvent::Reentered { count } => self.note(
                whose,
                point,
                Weight::Plain,
                tr!("{name} enters once more (depth {count})", "{name} 重入（深度 {count}）", name, count),
            ),
            LockEvent::Refused { why } => {
                self.close(Open::Waiting(client, lock), point);
                let why = messages::refusal(why);
                let words = tr!("{name} does not get the lock: {why}", "{name} 没有拿到锁：{why}", name, why);
                self.mark(whose, point, MarkKind::Refused, tone, Weight::Loud, Text::new("no lock", "没拿到"), words)
            }
            LockEvent::Looked { mine: true } => self.note(
                whose,
                point,
                Weight::Plain,
                tr!("{name} looks: the lock is still its own", "{name} 检查：锁还是自己的", name),
            ),
            LockEvent::Looked { mine: false } => {
                let words =
                    tr!("{name} looks: the lock is NOT its own any more", "{name} 检查：锁已经不是自己的", name);
                self.mark(whose, point, MarkKind::Refused, tone, Weight::Loud, Text::new("not mine", "不是我的"), words)
            }
            LockEvent::Extended { valid_for } => {
                let believed = believed(*valid_for);
                let words = tr!("{name} renewed{believed}", "{name} 续期成功{believed}", name, believed);
                self.mark(whose, point, MarkKind::Renewed, tone, Weight::Quiet, Text::new("renewed", "续期"), words)
            }
            LockEvent::ExtendFailed { why } => {
                let why = messages::refusal(why);
                let words = tr!("{name}'s renewal FAILS: {why}", "{name} 续期失败：{why}", name, why);
                self.mark(
                    whose,
                    point,
                    MarkKind::Refused,
                    tone,
                    Weight::Plain,
                    Text::new("not renewed", "续期失败"),
                    words,
                )
            }
            LockEvent::Lost => {
                let words = tr!("{name} learns that the lock is LOST", "{name} 得知锁已丢失", name);
                self.mark(whose, point, MarkKind::Vanished, tone, Weight::Loud, Text::new("lost", "丢锁"), words)
            }
            LockEvent::Releasing => {
                self.note(whose, point, Weight::Quiet, tr!("{name} starts to release", "{name} 开始释放锁", name))
            }
            LockEvent::Descended { count } => self.note(
                whose,
                point,
                Weight::Quiet,
                tr!(
                    "{name} gives back an inner hold (depth {count})",
                    "{name} 退出一层重入（深度 {count}）",
                    name,
                    count
                ),
            ),
            LockEvent::Released => {
                self.note(whose, point, Weight::Quiet, tr!("{name} released the lock", "{name} 已释放锁", name))
            }
            LockEvent::ReleaseFailed { why } => {
                let unknown = matches!(why, Refusal::TimedOut | Refusal::Disconnected);
                let why = messages::refusal(why);
                let words = match unknown {
                    true => tr!(
                        "{name} does not know what its release did: {why}",
                        "{name} 不知道释放是否成功：{why}",
                        name,
                        why
                    ),
                    false => tr!("{name}'s release fails: {why}", "{name} 的释放失败：{why}", name, why),
                };
                self.mark(
                    whose,
                    point,
                    MarkKind::Refused,
                    tone,
                    Weight::Plain,
                    Text::new("release fails", "释放失败"),
                    words,
                )
            }
        }
    }

    /// Whose section, where the run has several locks: ` (stock)`.
    pub(super) fn section_of(&self, lock: LockId) -> Text {
        let key = self.which(lock);
        Text::new(key.en.strip_prefix(" on ").map_or_else(String::new, |key| format!(" ({key})")), key.zh)
    }
}
