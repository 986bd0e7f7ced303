//! The front page's ladder: one sale under each version of the lock, with something going wrong.

use locklab_core::checker::{Ending, Property, Report, check};
use locklab_core::choices::Choices;
use locklab_core::i18n::{Message, Text};
use locklab_core::scenario::{LockSetup, Scenario, set};
use locklab_core::time::Span;
use locklab_core::view::{Ladder, LadderRow};
use locklab_core::{locks, msg, simulator, tr};

use super::{RunSource, State, View};

const NAME: &str = "shop";

const SHOP: &str = r#"title = "The last item"
time_limit = "60s"

[lock]
kind  = "token-lua"
ttl   = "10s"
retry = "500ms"

[resource]
kind    = "stock"
initial = 1

[[client]]
name = "A"
work = "3s"

[[client]]
name   = "B"
starts = "1s"
work   = "3s"
"#;

/// A late release harms the next two clients.
const THIRD_CLIENT: &str = "\n[[client]]\nname   = \"C\"\nstarts = \"11s\"\nwork   = \"3s\"\n";

/// What goes wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mishap {
    /// The holder crashes.
    Crash,
    /// A client crashes after the first command of its acquire.
    CrashBetween,
    /// The holder's release is delayed.
    LateRelease,
    /// The holder works for a long time.
    SlowWork,
    /// The holder's process is paused.
    Pause,
    /// A lagging replica replaces the master.
    Failover,
}

impl Mishap {
    /// Each mishap with its name in a route and its label, in the order in which the versions repair them.
    pub const ALL: [(Mishap, &'static str, Message); 6] = [
        (Mishap::Crash, "crash", msg!("Crash")),
        (Mishap::CrashBetween, "crash-between", msg!("Crash between commands")),
        (Mishap::LateRelease, "late-release", msg!("Late release")),
        (Mishap::SlowWork, "slow-work", msg!("Slow work")),
        (Mishap::Pause, "pause", msg!("GC pause")),
        (Mishap::Failover, "failover", msg!("Failover")),
    ];
}

/// What the ladder shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Showcase {
    /// What goes wrong.
    pub mishap: Mishap,
    /// For how long, from 1 to [`Showcase::MAX_SECONDS`], or `None` for a crash.
    pub seconds: Option<u64>,
}

impl Showcase {
    /// The longest mishap.
    pub const MAX_SECONDS: u64 = 20;

    /// The lock, the name and the commands of each row.
    pub const ROWS: [(&'static str, Message, Message); 7] = [
        ("v1", msg!("v1"), msg!("SETNX")),
        ("v2", msg!("v2"), msg!("SETNX, EXPIRE")),
        ("v3", msg!("v3"), msg!("SET NX EX")),
        ("v4", msg!("v4"), msg!("+ Lua release")),
        ("v5", msg!("v5"), msg!("+ watchdog")),
        ("redlock", msg!("Redlock"), msg!("SET on 5 nodes")),
        ("fenced", msg!("Fencing"), msg!("+ INCR token")),
    ];

    /// Returns a mishap at a length that does harm.
    pub fn new(mishap: Mishap) -> Showcase {
        let seconds = match mishap {
            Mishap::Crash | Mishap::CrashBetween => None,
            Mishap::LateRelease => Some(9),
            Mishap::SlowWork => Some(15),
            Mishap::Pause => Some(13),
            Mishap::Failover => Some(3),
        };
        Showcase { mishap, seconds }
    }

    /// Returns the route of the front page with this ladder. Adding `/LOCK` gives that of a row's timeline.
    pub fn route(self) -> String {
        format!("compare/{}/{}", Mishap::ALL[self.mishap as usize].1, self.seconds.unwrap_or(0))
    }

    /// Describes the situation, in Markdown.
    pub fn story(self) -> Text {
        let time = Span::from_secs(self.seconds.unwrap_or(0));
        match self.mishap {
            Mishap::Crash => tr!("**A** takes the lock and crashes. **B** wants the last item."),
            Mishap::CrashBetween => tr!("**A** crashes after its first command. **B** wants the last item."),
            Mishap::LateRelease => {
                tr!("**A**'s release reaches one server {time} late. **B** and **C** want the last item.", time)
            }
            Mishap::SlowWork => tr!("**A** needs {time} to sell the last item. **B** wants it too.", time),
            Mishap::Pause => tr!("**A** freezes for {time} while selling the last item. **B** wants it too.", time),
            Mishap::Failover => tr!("Redis dies during **A**'s sale. Its replica is {time} behind.", time),
        }
    }

    /// Runs every row. These runs are so short that they need no worker.
    pub fn ladder(self) -> Ladder {
        let row = |(name, ..): (&str, _, _)| {
            let scenario = self.scenario(name);
            let lock = scenario.lock.spec().expect("a built-in lock");
            let history = simulator::run(&scenario, &lock, Choices::defaults()).expect("every row can run").history;
            let report = check(&history);
            let mut row = LadderRow::new(name.to_owned(), &history, &report);
            row.outcome = outcome(&report, &row);
            row
        };
        Ladder { rows: Showcase::ROWS.map(row).to_vec() }
    }

    fn scenario(self, lock: &str) -> Scenario {
        let time = self.seconds.unwrap_or(0);
        let settings = match self.mishap {
            Mishap::Crash => "fault=[{ crash = 'A', at = '2s' }]".to_owned(),
            Mishap::CrashBetween => "fault=[{ crash = 'A', at = 'A.acquire-executed' }]".to_owned(),
            Mishap::LateRelease => {
                format!("initial=2;B.work=6s;fault=[{{ delay = 'request', at = 'A.before-unlock', by = '{time}s' }}]")
            }
            Mishap::SlowWork => format!("A.work={time}s"),
            Mishap::Pause => format!("fault=[{{ pause = 'A', at = '2s', for = '{time}s' }}]"),
            Mishap::Failover => format!(
                "A.work=8s;B.starts=3s;servers.redis=replicated;lag={time}s;fault=[{{ failover = 'replica-1', at = '2.5s' }}]"
            ),
        };
        let shop = [SHOP, if self.mishap == Mishap::LateRelease { THIRD_CLIENT } else { "" }].concat();
        let text = settings.split(';').fold(shop, |text, setting| set(&text, setting).expect("a known key"));
        let mut scenario = Scenario::parse(NAME, &text).expect("a valid scenario");
        // No fault is dropped. For Redlock, the Redis that dies in the story is one of its nodes.
        scenario.change_lock(locks::lookup(lock).expect("a built-in lock"), LockSetup::AsStated);
        Scenario { title: tr!("The last item"), ..scenario }
    }
}

/// Says what happened to the last item.
fn outcome(report: &Report, row: &LadderRow) -> Text {
    match report.ending() {
        Ending::Corrupted if report.verdict(Property::NoOversell).is_violated() => tr!("Sold twice"),
        Ending::Blocked => tr!("Locked for ever"),
        Ending::Guarded => tr!("Late write refused"),
        Ending::IntactByLuck | Ending::GuardedInDoubt => tr!("Sold once, by luck"),
        Ending::Clean | Ending::Uncontended | Ending::InDoubt(_) => match &row.wait {
            Some(wait) => tr!("Sold once; {wait}", wait),
            None => tr!("Sold once"),
        },
        _ => row.outcome.clone(),
    }
}

impl State {
    /// Opens the route `compare/{path}`.
    pub(super) fn navigate_to_compare(mut self, path: &str) -> State {
        let mut parts = path.split('/');
        let name = parts.next();
        if let Some((mishap, ..)) = Mishap::ALL.into_iter().find(|(_, known, _)| Some(*known) == name) {
            let linked = parts.next().and_then(|seconds| seconds.parse().ok());
            let seconds =
                Showcase::new(mishap).seconds.map(|usual| linked.unwrap_or(usual).clamp(1, Showcase::MAX_SECONDS));
            self.showcase = Showcase { mishap, seconds };
        }
        match parts.next().filter(|lock| Showcase::ROWS.iter().any(|(known, ..)| known == lock)) {
            Some(lock) => {
                let source = RunSource::from_text(NAME, &self.showcase.scenario(lock).to_toml());
                State { view: View::Run, compared: Vec::new(), ..self }.load(Ok(source))
            }
            None => self.navigate_to_matrix(path == "all"),
        }
    }
}
