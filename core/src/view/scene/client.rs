//! Scene elements for client events.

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
                tr!("{name} starts run {run}", "{name} 开始（第 {run} 次）", name, run),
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
                    true => self.note(whose, point, Weight::Quiet, tr!("{name} finishes", "{name} 完成", name)),
                    false => {
                        let words = tr!("{name} gives up", "{name} 放弃工作", name);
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
                "{name} is in the critical section (entry {hold})",
                "{name} 处于临界区（第 {hold} 次进入）",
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
                let words = tr!("{name} enters the critical section", "{name} 进入临界区", name);
                self.mark(whose, point, MarkKind::Entered, tone, Weight::Loud, label, words)
            }
        }
    }

    /// Returns the row of the client's lane for `lock`. Rows are assigned in order of first use.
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
        let believed = |span: Option<Span>| match span {
            Some(span) => tr!(" (lease valid for {span})", "（租约有效期 {span}）", span = Short(span)),
            None => Text::default(),
        };
        match event {
            LockEvent::Acquiring => {
                let words = tr!("{name} waits for the lock", "{name} 等待锁", name);
                let row = self.row(client, lock);
                self.open(Open::Waiting(client, lock), whose, row, BarKind::Waiting, tone, point, empty, words)
            }
            LockEvent::Checked => {
                self.note(whose, point, Weight::Quiet, tr!("{name} checks its clock", "{name} 检查本地时钟", name))
            }
            LockEvent::Acquired { token, valid_for } => {
                self.close(Open::Waiting(client, lock), point);
                let key = self.lock_key(lock).map_or_else(Text::default, |key| tr!(" of {key}", "（{key}）", key));
                let token = self
                    .shown_token(token.as_ref())
                    .map_or_else(Text::default, |token| tr!(" with token {token}", "，令牌为 {token}", token));
                let believed = believed(*valid_for);
                let words = tr!(
                    "{name} enters the critical section{key}{token}{believed}",
                    "{name} 进入临界区{key}{token}{believed}",
                    name,
                    key,
                    token,
                    believed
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
                tr!("{name} re-enters the lock (depth {count})", "{name} 重入（深度 {count}）", name, count),
            ),
            LockEvent::Refused { why } => {
                self.close(Open::Waiting(client, lock), point);
                let why = messages::refusal(why);
                let words = tr!("{name} fails to acquire the lock: {why}", "{name} 获取锁失败：{why}", name, why);
                self.mark(
                    whose,
                    point,
                    MarkKind::Refused,
                    tone,
                    Weight::Loud,
                    Text::new("acquire fails", "获取失败"),
                    words,
                )
            }
            LockEvent::Looked { mine: true } => self.note(
                whose,
                point,
                Weight::Plain,
                tr!("{name}'s ownership check passes", "{name} 的持有者检查通过", name),
            ),
            LockEvent::Looked { mine: false } => {
                let words = tr!("{name}'s ownership check fails", "{name} 的持有者检查失败", name);
                self.mark(
                    whose,
                    point,
                    MarkKind::Refused,
                    tone,
                    Weight::Loud,
                    Text::new("check fails", "检查失败"),
                    words,
                )
            }
            LockEvent::Extended { valid_for } => {
                let believed = believed(*valid_for);
                let words = tr!("{name} renews the lock{believed}", "{name} 续期成功{believed}", name, believed);
                self.mark(whose, point, MarkKind::Renewed, tone, Weight::Quiet, Text::new("renewed", "续期"), words)
            }
            LockEvent::ExtendFailed { why } => {
                let why = messages::refusal(why);
                let words = tr!("{name}'s renewal fails: {why}", "{name} 续期失败：{why}", name, why);
                self.mark(
                    whose,
                    point,
                    MarkKind::Refused,
                    tone,
                    Weight::Plain,
                    Text::new("renewal fails", "续期失败"),
                    words,
                )
            }
            LockEvent::Lost => {
                let words = tr!("{name} learns that it lost the lock", "{name} 得知锁已丢失", name);
                self.mark(whose, point, MarkKind::Vanished, tone, Weight::Loud, Text::new("lock lost", "锁丢失"), words)
            }
            LockEvent::Releasing => {
                self.note(whose, point, Weight::Quiet, tr!("{name} starts to release", "{name} 开始释放锁", name))
            }
            LockEvent::Descended { count } => self.note(
                whose,
                point,
                Weight::Quiet,
                tr!(
                    "{name} releases a nested lock (depth {count})",
                    "{name} 退出一层重入（深度 {count}）",
                    name,
                    count
                ),
            ),
            LockEvent::Released => {
                self.note(whose, point, Weight::Quiet, tr!("{name} releases the lock", "{name} 已释放锁", name))
            }
            LockEvent::ReleaseFailed { why } => {
                let unknown = matches!(why, Refusal::TimedOut | Refusal::Disconnected);
                let why = messages::refusal(why);
                let words = match unknown {
                    true => tr!(
                        "{name}'s release has an unknown result: {why}",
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
}
//@ believed validity, long duration, Builder.client on_client_event, entered on_enter, lock_event on_lock_event, why reason
//@ words description, whose owner, weight prominence
