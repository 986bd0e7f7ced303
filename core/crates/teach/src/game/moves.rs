//! The learner's moves, and their form in a link.

use std::fmt;

use locklab_history::Machine;
use locklab_history::wire::{ClientId, NodeId};
use locklab_i18n::{Message, msg};

/// One click. It is written as a letter and the index of its machine: `s0c0w` steps A, crashes it and waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// Lets time pass for leases, watchdogs and replicas. No client executes a line.
    Wait,
    /// Acts on the client or the server with this index.
    On(Verb, u8),
}

/// What a move does to a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    /// Executes a client's next line. The other client stays where it is.
    Step,
    /// Pauses a client's whole process, including its watchdog.
    Freeze,
    /// Ends that pause. The client's next line still needs a step.
    Resume,
    /// Crashes a client for good.
    Crash,
    /// Crashes the master and promotes its replica.
    FailOver,
    /// Restarts a server.
    Restart,
    /// Sets a server's clock ahead by the TTL.
    JumpClock,
}

impl Verb {
    /// Each verb with its letter and its label, in declaration order.
    const ALL: [(Verb, char, Message); 7] = [
        (Verb::Step, 's', msg!("move" => "Step")),
        (Verb::Freeze, 'p', msg!("move" => "Freeze")),
        (Verb::Resume, 'r', msg!("move" => "Unfreeze")),
        (Verb::Crash, 'c', msg!("move" => "Crash")),
        (Verb::FailOver, 'f', msg!("move" => "Crash and fail over")),
        (Verb::Restart, 'b', msg!("move" => "Restart")),
        (Verb::JumpClock, 'j', msg!("move" => "Clock jump")),
    ];
}

impl Move {
    /// Parses a sequence of moves. Returns `None` if the text has anything else.
    pub fn parse_all(text: &str) -> Option<Vec<Move>> {
        let (mut letters, mut moves) = (text.chars(), Vec::new());
        while let Some(letter) = letters.next() {
            moves.push(match Verb::ALL.iter().find(|(_, known, _)| *known == letter) {
                Some((verb, ..)) => Move::On(*verb, letters.next()?.to_digit(10)? as u8),
                None if letter == 'w' => Move::Wait,
                None => return None,
            });
        }
        Some(moves)
    }

    /// Returns the machine that the move acts on.
    pub fn machine(self) -> Option<Machine> {
        let Move::On(verb, index) = self else { return None };
        Some(match verb {
            Verb::Step | Verb::Freeze | Verb::Resume | Verb::Crash => Machine::Client(ClientId(index.into())),
            Verb::FailOver | Verb::Restart | Verb::JumpClock => Machine::Node(NodeId(index)),
        })
    }

    /// Returns the label of its button.
    pub fn label(self) -> Message {
        match self {
            Move::Wait => msg!("move" => "Let time pass"),
            Move::On(verb, _) => Verb::ALL[verb as usize].2,
        }
    }
}

impl fmt::Display for Move {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Move::Wait => f.write_str("w"),
            Move::On(verb, index) => write!(f, "{}{index}", Verb::ALL[*verb as usize].1),
        }
    }
}
