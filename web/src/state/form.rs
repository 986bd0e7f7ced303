//! The edits that the design review's form makes to a scenario's text. They keep everything else in it.

use locklab_core::api::Error;
use locklab_core::history::{ClientStep, ResourceKind};
use locklab_core::i18n::Message;
use locklab_core::scenario::{
    Adaptation, ClientSettings, DuplicateCost, EditKind, Fault, FaultKind, FaultTime, LockSetup, Milestone, Scenario,
    Trigger, set,
};
use locklab_core::time::Span;
use locklab_core::wire::ClientId;
use locklab_core::{locks, msg, tr};

use super::{Work, messages};

/// What the application does under its lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// Sells an item.
    Stock,
    /// Changes a balance.
    Balance,
    /// Charges an order once, through a third party.
    Payment,
    /// Runs a job once, on one of several instances.
    Job,
    /// Rebuilds a cache entry.
    Cache,
    /// Reads, changes and writes any other value.
    Other,
}

impl Task {
    /// Each task with its label.
    pub const ALL: [(Task, Message); 6] = [
        (Task::Stock, msg!("task" => "Stock")),
        (Task::Balance, msg!("task" => "Balance")),
        (Task::Payment, msg!("Payment")),
        (Task::Job, msg!("Scheduled job")),
        (Task::Cache, msg!("Cache rebuild")),
        (Task::Other, msg!("Other data")),
    ];

    /// Returns the task that is closest to a scenario.
    pub fn of(scenario: &Scenario) -> Task {
        let resource = &scenario.resources[0];
        match resource.kind {
            ResourceKind::Stock => Task::Stock,
            ResourceKind::Ledger => Task::Balance,
            ResourceKind::Register | ResourceKind::Rows | ResourceKind::Status | ResourceKind::Work => Task::Other,
            ResourceKind::Cache => Task::Cache,
            ResourceKind::Job if resource.duplicate == DuplicateCost::WastesWork => Task::Cache,
            ResourceKind::Job if scenario.has_step(ClientStep::Call) => Task::Payment,
            ResourceKind::Job => Task::Job,
        }
    }

    /// Returns a scenario with the usual first design for the task.
    pub(super) fn starter(self) -> String {
        let (resource, client) = match self {
            Task::Stock => ("'stock'\ninitial = 10", "work = '1s'"),
            Task::Balance => ("'ledger'", "work = '1s'"),
            Task::Payment => {
                ("'job'", "steps = ['lock', 'read', '1s', 'call', 'write', 'unlock']\nskip_if_done = true")
            }
            Task::Job => ("'job'", "steps = ['lock', 'read', '1s', 'write', 'unlock']\nwait = '0s'"),
            Task::Cache => (
                "'job'\nduplicate = 'wastes-work'",
                "steps = ['read', 'lock', '1s', 'write', 'unlock']\nskip_if_done = true",
            ),
            Task::Other => ("'register'", "work = '1s'"),
        };
        let title = tr!("Our design");
        let tables = [
            format!("title = {{ en = '{}', zh = '{}' }}", title.english(), title.chinese()),
            "[lock]\nkind = 'token-lua'\nttl = '10s'".to_owned(),
            format!("[resource]\nkind = {resource}\nstored_in = 'postgresql'\nguard = 'none'"),
            format!("[[client]]\nname = 'A'\n{client}"),
            format!("[[client]]\nname = 'B'\nstarts = '500ms'\n{client}\n"),
        ];
        tables.join("\n\n").replace('\'', "\"")
    }

    /// Replaces the data and the clients. The answers to the main questions stay.
    fn impose(self, scenario: &mut Scenario) {
        let mut starter = Scenario::parse(&scenario.name, &self.starter()).expect("a valid starter");
        let (old, new) = (&scenario.resources[0], &mut starter.resources[0]);
        (new.stored_in, new.engine, new.guard) = (old.stored_in, old.engine, old.guard);
        for step in starter.clients.iter_mut().flat_map(|client| &mut client.steps) {
            if let ClientStep::Work(time) = step {
                *time = longest_work(scenario).unwrap_or(*time);
            }
        }
        let pause = longest_pause(scenario);
        scenario.lock.keys.truncate(1);
        scenario.faults.retain(|fault| {
            fault.at.trigger == Trigger::Start && fault.kind.machines().iter().all(|it| it.client().is_none())
        });
        (scenario.resources, scenario.clients, scenario.third_party) =
            (starter.resources, starter.clients, starter.third_party);
        set_pause(scenario, pause);
    }
}

/// A change in the form.
#[derive(Clone, Debug, PartialEq)]
pub enum FormEdit {
    /// Chooses the task.
    Task(Task),
    /// Answers the [question](super::Question) with this key. An empty answer removes the setting.
    Answer(&'static str, String),
    /// Exchanges the step that has this index with the next.
    SwapSteps(usize),
    /// Puts the steps into a transaction, or takes them out of it.
    ToggleTransaction,
    /// Rules out the edit with this name, or allows it again.
    ToggleRuledOut(String),
}

/// The user's work after a [`FormEdit`].
pub(super) struct EditedWork {
    pub work: Work,
    /// What else had to change, if the edit chose another lock.
    pub adaptations: Vec<Adaptation>,
}

impl FormEdit {
    /// Fails if the scenario is invalid before or after the edit.
    pub(super) fn apply(self, work: &Work) -> Result<EditedWork, Error> {
        let mut scenario = work.scenario()?;
        match self {
            FormEdit::Task(task) => task.impose(&mut scenario),
            FormEdit::Answer("lock.kind", name) => return choose_lock(work, &name),
            FormEdit::Answer("pause", time) if time.is_empty() => set_pause(&mut scenario, Span::ZERO),
            FormEdit::Answer("pause", time) => {
                set_pause(&mut scenario, time.parse().map_err(|_| messages::invalid_duration(&time))?)
            }
            FormEdit::Answer("lock.wait", time) => {
                scenario.clients.iter_mut().for_each(|client| client.wait = time.parse().ok())
            }
            FormEdit::Answer(key, value) => {
                return Ok(EditedWork { work: answer(work, key, &value)?, adaptations: Vec::new() });
            }
            FormEdit::SwapSteps(index) => edit_steps(&mut scenario, &|steps| steps.swap(index, index + 1)),
            FormEdit::ToggleTransaction => edit_steps(&mut scenario, &toggle_transaction),
            FormEdit::ToggleRuledOut(name) => {
                let kind = EditKind::all().iter().find(|(known, _)| *known == name).map(|(_, kind)| *kind);
                let was_allowed = scenario.ruled_out.extract_if(.., |other| Some(*other) == kind).count() == 0;
                scenario.ruled_out.extend(kind.filter(|_| was_allowed));
            }
        }
        Ok(EditedWork { work: validated(work, scenario.rewrite(&work.text))?, adaptations: Vec::new() })
    }
}

fn choose_lock(work: &Work, name: &str) -> Result<EditedWork, Error> {
    let lock = locks::find(name).map_err(|error| Error::new(error.message()))?;
    let text = work.text_for_lock_change();
    let mut scenario = Scenario::parse(&work.name, text)?;
    let adaptations = scenario.change_lock(lock, LockSetup::AsStated);
    let work = Work { before_lock_change: Some(text.to_owned()), ..validated(work, scenario.rewrite(text))? };
    Ok(EditedWork { work, adaptations })
}

fn answer(work: &Work, key: &str, value: &str) -> Result<Work, Error> {
    let implied: &[&str] = match (key, value) {
        ("servers.redis", "single") => &["servers.replicas=", "servers.lag=", "servers.down_after=", "servers.shards="],
        ("servers.redis", "replicated") => &["servers.down_after=", "servers.shards="],
        ("servers.nodes", _) => &["servers.redis=independent"],
        _ => &[],
    };
    let text = implied.iter().fold(work.text.clone(), |text, setting| set(&text, setting).unwrap_or(text));
    validated(work, set(&text, &format!("{key}={value}")).map_err(|error| Error::new(error.message))?)
}

/// The error has only the messages, because the form does not show the text that they point to.
fn validated(work: &Work, text: String) -> Result<Work, Error> {
    match Scenario::parse(&work.name, &text) {
        Ok(_) => Ok(Work { is_design: true, ..Work::new(&work.name, &text) }),
        Err(errors) => {
            Err(Error::new(tr!("That change is not possible: {reason}", reason = errors.diagnostics[0].message)))
        }
    }
}

/// Edits the steps of the first client, and of those that differ from it only in their work times.
fn edit_steps(scenario: &mut Scenario, edit: &dyn Fn(&mut Vec<ClientStep>)) {
    let shape = |client: &ClientSettings| Vec::from_iter(client.steps.iter().map(std::mem::discriminant));
    let first = shape(&scenario.clients[0]);
    scenario.clients.iter_mut().filter(|client| shape(client) == first).for_each(|client| edit(&mut client.steps));
}

/// A new transaction encloses the lock, as one does that a framework opens around a method.
fn toggle_transaction(steps: &mut Vec<ClientStep>) {
    if steps.contains(&ClientStep::Begin) {
        steps.retain(|step| !matches!(step, ClientStep::Begin | ClientStep::Commit));
    } else {
        steps.insert(0, ClientStep::Begin);
        steps.push(ClientStep::Commit);
    }
}

pub(super) fn longest_work(scenario: &Scenario) -> Option<Span> {
    let steps = scenario.clients.iter().flat_map(|client| &client.steps);
    steps.filter_map(|step| if let ClientStep::Work(time) = step { Some(*time) } else { None }).max()
}

pub(super) fn longest_pause(scenario: &Scenario) -> Span {
    scenario
        .faults
        .iter()
        .filter(|fault| is_pause(fault))
        .filter_map(|fault| fault.kind.duration())
        .max()
        .unwrap_or_default()
}

/// Makes `length` the longest pause. Shorter ones stay as they are.
fn set_pause(scenario: &mut Scenario, length: Span) {
    let limit = longest_pause(scenario).min(length);
    if !scenario.faults.iter().any(is_pause) {
        let client = ClientId(0);
        let kind = FaultKind::Pause { client, worker_only: false, duration: None };
        scenario.faults.push(Fault { kind, at: FaultTime::milestone(client, Milestone::BeforeWrite) });
    }
    scenario.faults.retain(|fault| length > Span::ZERO || !is_pause(fault));
    for fault in &mut scenario.faults {
        if let FaultKind::Pause { worker_only: false, duration, .. } = &mut fault.kind {
            *duration = duration.filter(|old| *old < limit).or(Some(length));
        }
    }
}

fn is_pause(fault: &Fault) -> bool {
    matches!(fault.kind, FaultKind::Pause { worker_only: false, .. })
}
