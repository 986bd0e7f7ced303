//! One run: a scenario's text, a lock and choices in; what happened, its judgement and its address out.

use std::sync::Arc;

use locklab_core::check::{self, Report};
use locklab_core::history::History;
use locklab_core::i18n::{Language, Text};
use locklab_core::locks::{self, Kind};
use locklab_core::replay::{Address, Change, Check, ChoicesAddress, ScenarioAddress};
use locklab_core::scenario::{self, Comparison, Expectation, Scenario};
use locklab_core::sim::{self, NotApplicable, Plan, Unplayable};
use locklab_core::tr;

use crate::error::Failure;
use crate::input::Source;
use crate::input::options::{ClockName, LiveArguments};
use crate::live::{self, LiveError};

/// A scenario that has been read, with the changes that were asked for.
#[derive(Clone, Debug)]
pub struct Stage {
    /// What it is.
    pub scenario: Scenario,
    /// How an address names it, before the changes.
    pub address: ScenarioAddress,
    /// The changes.
    pub changes: Vec<Change>,
    /// Its text with the changes.
    text: String,
}

/// Nobody said with which locks: the scenario does.
pub const NO_LOCKS: &[&str] = &[];

/// Where runs are played.
#[derive(Clone, Debug)]
pub enum Ground {
    /// On models, in this process.
    Models,
    /// On real servers, with a real process a client.
    Live(Box<live::Setting>),
}

impl Ground {
    /// As the arguments say.
    pub fn of(arguments: &LiveArguments, language: Language) -> Result<Ground, Failure> {
        let LiveArguments { live, clock, time_scale, redis, postgres } = arguments;
        let redis = redis.as_deref().map(live::Access::parse).transpose()?;
        let postgres = postgres.as_deref().map(live::Login::parse).transpose()?;
        let named = live::Named { redis: redis.map(live::Asked::new), postgres: postgres.map(live::Asked::new) };
        if !live && !named.is_any() {
            return Ok(Ground::Models);
        }
        let wall = named.is_any() || time_scale.is_some() || *clock == Some(ClockName::Wall);
        if wall && *clock == Some(ClockName::Virtual) {
            return Err(Failure::input(tr!(
                "--redis, --postgres and --time-scale are for the wall clock: the virtual clock takes no time, and moves only servers of the run's own",
                "--redis、--postgres 和 --time-scale 用于真实时钟：虚拟时钟不花时间，而且只能拨动本次运行自己的服务器"
            )));
        }
        let wall = wall.then(|| live::Clock::Wall { scale: time_scale.unwrap_or(1) });
        let clock = wall.or_else(|| clock.map(|_| live::Clock::Virtual));
        Ok(Ground::Live(Box::new(live::Setting { clock, named, language })))
    }

    /// Says, where nothing could be played, that it can be simulated.
    pub fn check_played(&self, played: usize) -> Result<(), Failure> {
        match self {
            Ground::Live(_) if played == 0 => {
                let what = tr!("nothing could be played live", "没有任何一次运行能在真实服务器上进行");
                Err(Failure::input(what).hint(tr!("without --live it is simulated", "去掉 --live 就是模拟运行")))
            }
            _ => Ok(()),
        }
    }

    /// What `locklab replay` needs to play a run here again.
    fn arguments(&self) -> String {
        match self {
            Ground::Models => String::new(),
            Ground::Live(setting) => setting.arguments(),
        }
    }

    /// Whether the same run gives the same history here, to the microsecond.
    fn is_exact(&self, plan: &Plan) -> bool {
        match self {
            Ground::Models => true,
            Ground::Live(setting) => setting.clock(plan) == live::Clock::Virtual,
        }
    }
}

/// A run that was played, or could not be.
#[derive(Clone, Debug)]
pub struct Played {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: Text,
    /// What to take home.
    pub lesson: Text,
    /// The lock's canonical name.
    pub lock: String,
    /// What came of it.
    pub outcome: Outcome,
}

/// What came of a run.
#[derive(Clone, Debug)]
pub enum Outcome {
    /// It was played and judged.
    Judged(Box<Judged>),
    /// It cannot be told with this lock, or not here.
    NotApplicable {
        /// Why.
        why: Text,
        /// Whether the scenario says that it can.
        was_expected: bool,
    },
}

/// A run that was judged.
#[derive(Clone, Debug)]
pub struct Judged {
    /// What happened.
    pub history: History,
    /// What is to be said about it.
    pub report: Report,
    /// How it differs from what was expected; `None`: nothing was.
    pub comparison: Option<Comparison>,
    /// From where it can be played again; `None`: from nowhere.
    pub address: Option<Address>,
    /// The command that plays it again where it was played, if there is one.
    pub again: Option<String>,
    /// Whether it is then the same to the microsecond.
    pub is_exact: bool,
}

impl Stage {
    /// Reads a scenario and makes the changes, which have to suit the locks that are to play; without any, those that the scenario names.
    pub fn new(source: &Source, changes: Vec<Change>, playing: &[impl AsRef<str>]) -> Result<Stage, Failure> {
        let scenario = Scenario::parse_bytes(&source.name, &source.bytes).map_err(|errors| named(errors, source))?;
        let mut text = String::from_utf8_lossy(&source.bytes).into_owned();
        let address = source.address(&text);
        if changes.is_empty() {
            return Ok(Stage { scenario, address, changes, text });
        }
        for Change { key, value } in &changes {
            text = scenario::set(&text, &format!("{key}={value}")).map_err(|error| {
                let failure = Failure::input(error.message);
                error.hint.into_iter().fold(failure, Failure::hint)
            })?;
        }
        let set: Vec<String> = changes.iter().map(|Change { key, value }| format!("--set {key}={value}")).collect();
        let changed = Source { shown: format!("{} ({})", source.shown, set.join(" ")), ..source.clone() };
        let names: Vec<&str> = playing.iter().map(AsRef::as_ref).collect();
        let scenario = Scenario::parse_for(&source.name, &text, &names).map_err(|errors| named(errors, &changed))?;
        changes.iter().try_for_each(|change| is_heeded(&change.key, &scenario, playing))?;
        Ok(Stage { scenario, address, changes, text })
    }

    /// Its text, with the changes.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The locks to play, each once: those that were asked for; else the one that was set; else those of which the scenario expects something.
    pub fn locks(&self, asked: &[String]) -> Result<Vec<Kind>, Failure> {
        if !asked.is_empty() {
            let mut kinds: Vec<Kind> = Vec::new();
            for name in asked {
                let kind = self.lock(name)?;
                if kinds.iter().all(|known| known.name != kind.name) {
                    kinds.push(kind);
                }
            }
            return Ok(kinds);
        }
        if self.changes.iter().any(|change| matches!(&*change.key, "kind" | "lock.kind")) {
            return Ok(vec![self.lock(&self.scenario.lock.kind)?]);
        }
        let mut expected: Vec<&str> = self.scenario.expectations.iter().map(|expectation| &*expectation.lock).collect();
        let place = |name: &str| locks::kinds().iter().position(|kind| *kind.name == *name);
        // The lock that the scenario is about comes first, the others as a reader should meet them.
        expected.sort_by_key(|name| (**name != *self.scenario.lock.kind, place(name)));
        expected.into_iter().map(|name| self.lock(name)).collect()
    }

    /// The lock of a name: the scenario's own listing, or one that Locklab brings.
    pub fn lock(&self, name: &str) -> Result<Kind, Failure> {
        sim::kind(&self.scenario, name)
            .map_err(|Unplayable { message, hint }| hint.into_iter().fold(Failure::input(message), Failure::hint))
    }

    /// The choices of a run: the seed that was asked for, or the scenario's, or every default.
    pub fn choices(&self, seed: Option<u64>) -> ChoicesAddress {
        seed.or(self.scenario.seed).map_or(ChoicesAddress::Defaults, ChoicesAddress::Seed)
    }

    /// Plays a run and judges it.
    ///
    /// Fails only where a server that is needed cannot be reached or started.
    pub fn play(&self, lock: &Kind, choices: ChoicesAddress, ground: &Ground) -> Result<Played, Failure> {
        let outcome = match Plan::new(&self.scenario, lock) {
            Err(NotApplicable { why }) => {
                Outcome::NotApplicable { why, was_expected: self.expectation(lock).is_some() }
            }
            Ok(plan) => {
                // Where the order of simultaneous events was chosen, it is chosen again; elsewhere it is the file's.
                let plan = Plan { order_is_chosen: matches!(choices, ChoicesAddress::Taken(_)), ..plan };
                match self.history(lock, plan.clone(), &choices, ground)? {
                    Ok(history) => {
                        // On the wall clock no two runs are alike; what can be played again is the run that was meant.
                        let is_exact = ground.is_exact(&plan);
                        let check = if is_exact { check_of(&history) } else { check_of_meant(plan, &choices) };
                        self.judge(lock, history, choices, check, ground, is_exact)
                    }
                    Err(why) => Outcome::NotApplicable { why, was_expected: false },
                }
            }
        };
        Ok(self.played(lock, outcome))
    }

    /// What happens; or why it cannot happen on this ground.
    fn history(
        &self,
        lock: &Kind,
        plan: Plan,
        choices: &ChoicesAddress,
        ground: &Ground,
    ) -> Result<Result<History, Text>, Failure> {
        match ground {
            Ground::Models => simulated(plan, choices).map(Ok).map_err(|NotApplicable { why }| Failure::input(why)),
            Ground::Live(setting) => {
                let order_is_chosen = plan.order_is_chosen;
                let piece = live::Piece { source: &self.text, scenario: &self.scenario, lock, order_is_chosen };
                match live::play(piece, setting, choices.choices()) {
                    Ok(run) => Ok(Ok(run.history)),
                    Err(LiveError::NotApplicable(why)) => Ok(Err(why)),
                    Err(error) => Err(error.into()),
                }
            }
        }
    }

    fn played(&self, lock: &Kind, outcome: Outcome) -> Played {
        Played {
            scenario: self.scenario.name.to_string(),
            title: self.scenario.title.clone(),
            lesson: self.scenario.lesson.clone(),
            lock: lock.name.to_string(),
            outcome,
        }
    }

    fn judge(
        &self,
        lock: &Kind,
        history: History,
        choices: ChoicesAddress,
        check: Check,
        ground: &Ground,
        is_exact: bool,
    ) -> Outcome {
        let report = check::check(&history);
        let comparison = self.expectation(lock).map(|expectation| {
            // Totals are exact, and real seconds are not.
            let totals = if is_exact { expectation.totals.clone() } else { Vec::new() };
            Expectation { totals, ..expectation.clone() }.compare(&report, &history)
        });
        let address = Address {
            scenario: self.address.clone(),
            lock: lock.name.to_string(),
            changes: self.changes.clone(),
            choices,
            check,
        };
        let again = Some(format!("locklab replay {address}{}", ground.arguments()));
        Outcome::Judged(Box::new(Judged { history, report, comparison, address: Some(address), again, is_exact }))
    }

    /// What is expected of a lock. A changed scenario is judged against nothing.
    fn expectation(&self, lock: &Kind) -> Option<&Expectation> {
        let of_lock = |expectation: &&Expectation| *expectation.lock == *lock.name;
        self.scenario.expectations.iter().find(of_lock).filter(|_| self.changes.is_empty())
    }
}

impl Played {
    /// The same run, with nobody expecting anything of it.
    pub fn expecting_nothing(mut self) -> Played {
        if let Outcome::Judged(judged) = &mut self.outcome {
            judged.comparison = None;
        }
        self
    }

    /// A history from elsewhere, judged against nothing.
    pub fn recorded(history: History) -> Played {
        Played {
            scenario: history.header.scenario.clone(),
            title: history.header.title.clone(),
            lesson: Text::default(),
            lock: history.header.lock.clone(),
            outcome: Outcome::Judged(Box::new(Judged {
                report: check::check(&history),
                history,
                comparison: None,
                address: None,
                again: None,
                is_exact: true,
            })),
        }
    }

    /// Whether it came out as expected; `None`: nothing was expected.
    pub fn as_expected(&self) -> Option<bool> {
        match &self.outcome {
            Outcome::Judged(judged) => judged.comparison.as_ref().map(Comparison::as_expected),
            Outcome::NotApplicable { was_expected, .. } => was_expected.then_some(false),
        }
    }

    /// From where it can be played again, if it can.
    pub fn address(&self) -> Option<Address> {
        self.judged()?.address.clone()
    }

    /// The judgement, where there is one.
    pub fn judged(&self) -> Option<&Judged> {
        match &self.outcome {
            Outcome::Judged(judged) => Some(judged),
            Outcome::NotApplicable { .. } => None,
        }
    }
}

/// Refuses to set a lock's parameter where none of those that play knows it, though the scenario's own may.
fn is_heeded(key: &str, scenario: &Scenario, playing: &[impl AsRef<str>]) -> Result<(), Failure> {
    let name = key.strip_prefix("lock.").unwrap_or(key);
    let refused: Option<Vec<_>> =
        playing.iter().map(|lock| locks::find(lock.as_ref()).ok()?.parameter(name).err()).collect();
    match refused.as_deref() {
        Some([first, ..]) if scenario.lock.extra.contains_key(name) => {
            let failure = Failure::input(first.message());
            Err(first.hint().into_iter().fold(failure, Failure::hint))
        }
        _ => Ok(()),
    }
}

fn simulated(plan: Plan, choices: &ChoicesAddress) -> Result<History, NotApplicable> {
    Ok(sim::simulate(Arc::new(plan), choices.choices(), sim::MAX_STEPS)?.history)
}

/// The check of the run that was meant. One that only real servers can answer is compared with nothing.
fn check_of_meant(plan: Plan, choices: &ChoicesAddress) -> Check {
    simulated(plan, choices).map_or_else(|_| Check::of(""), |history| check_of(&history))
}

/// The check of a history in an address. Where it was played does not count.
pub fn check_of(history: &History) -> Check {
    Check::of(history.story_digest().to_string())
}

/// Changes as they are typed, each `KEY=VALUE`.
pub fn changes(settings: &[String]) -> Result<Vec<Change>, Failure> {
    settings.iter().map(|setting| change(setting)).collect()
}

fn change(setting: &str) -> Result<Change, Failure> {
    match setting.split_once('=') {
        Some((key, value)) => Ok(Change { key: key.trim().to_owned(), value: value.trim().to_owned() }),
        None => Err(Failure::input(tr!("\"{setting}\" is not KEY=VALUE", "\"{setting}\" 不是 KEY=VALUE", setting))
            .hint(tr!("for example --set ttl=5s", "例如 --set ttl=5s"))),
    }
}

/// The errors of a scenario under the name by which its reader knows the file.
fn named(errors: scenario::FileErrors, source: &Source) -> Failure {
    Failure::File(scenario::FileErrors { name: source.shown.clone(), ..errors })
}
