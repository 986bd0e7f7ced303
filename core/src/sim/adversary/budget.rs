//! What a search may do to a run: how many faults of each class.

/// A kind of fault that a search can place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FaultClass {
    /// A client's process stops for a while.
    Pause,
    /// A client dies for good.
    Crash,
    /// A machine's wall clock jumps.
    ClockStep,
    /// The master dies, and a replica follows it.
    Failover,
    /// A request is lost.
    LostRequest,
    /// A reply is lost.
    LostReply,
    /// A request arrives twice.
    Duplicate,
    /// A request or a reply comes late.
    Delay,
    /// A server dies, and comes back with its data.
    Restart,
    /// A server dies, and comes back empty.
    RestartEmpty,
    /// A client and a server cannot reach each other for a while.
    Partition,
}

impl FaultClass {
    /// Every class with its name, in the order in which a search tries them.
    pub const ALL: [(&'static str, FaultClass); 11] = [
        ("pause", FaultClass::Pause),
        ("crash", FaultClass::Crash),
        ("clock-step", FaultClass::ClockStep),
        ("failover", FaultClass::Failover),
        ("lost-request", FaultClass::LostRequest),
        ("lost-reply", FaultClass::LostReply),
        ("duplicate", FaultClass::Duplicate),
        ("delay", FaultClass::Delay),
        ("restart", FaultClass::Restart),
        ("restart-empty", FaultClass::RestartEmpty),
        ("partition", FaultClass::Partition),
    ];

    /// Its canonical name, such as `clock-step`.
    pub fn name(self) -> &'static str {
        FaultClass::ALL[self as usize].0
    }

    /// The class of a name.
    pub fn from_name(name: &str) -> Option<FaultClass> {
        FaultClass::ALL.iter().find(|(known, _)| *known == name).map(|(_, class)| *class)
    }
}

/// How many faults of each class may strike.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Allowance([u8; FaultClass::ALL.len()]);

impl Allowance {
    /// How many of one class.
    pub fn of(&self, class: FaultClass) -> u8 {
        self.0[class as usize]
    }

    /// The same allowance with so many of one class.
    pub fn with(mut self, class: FaultClass, count: u8) -> Allowance {
        self.0[class as usize] = count;
        self
    }

    /// The classes of which there are any, with their counts.
    pub fn each(&self) -> impl Iterator<Item = (FaultClass, u8)> + '_ {
        FaultClass::ALL.iter().map(|(_, class)| (*class, self.of(*class))).filter(|(_, count)| *count > 0)
    }

    /// The allowances that have at least as much of each class as this one and no more than `most`, but for this one itself.
    pub fn richer(self, most: Allowance) -> impl Iterator<Item = Allowance> {
        let ways = move |class: usize| usize::from(most.0[class].saturating_sub(self.0[class])) + 1;
        let count: usize = (0..self.0.len()).map(ways).product();
        (1..count).map(move |way| {
            let (mut richer, mut rest) = (self, way);
            for class in 0..richer.0.len() {
                richer.0[class] += (rest % ways(class)) as u8;
                rest /= ways(class);
            }
            richer
        })
    }

    /// Whether there is none of any class.
    pub fn is_spent(&self) -> bool {
        self.0.iter().all(|count| *count == 0)
    }
}
