//! The two requests of a race.

use std::fmt;
use std::ops::{Index, IndexMut};

use locklab_core::i18n::{Language, Localize};
use serde::Serialize;

/// One of the two requests. Its action, the shell command that sends it, gets `A` or `B` in the variable `ACTOR`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Actor {
    /// The request that the user's first action sends.
    A,
    /// The request that the second action sends. If the user gave only one action, that one sends both.
    B,
}

impl Actor {
    /// Both requests.
    pub const BOTH: [Actor; 2] = [Actor::A, Actor::B];

    /// Returns the request that this one races with.
    pub fn other(self) -> Actor {
        match self {
            Actor::A => Actor::B,
            Actor::B => Actor::A,
        }
    }
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Actor::A => "A",
            Actor::B => "B",
        })
    }
}

impl Localize for Actor {
    fn localize(&self, _: Language) -> String {
        self.to_string()
    }
}

/// A value for each request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PerActor<T>([T; 2]);

impl<T> PerActor<T> {
    /// Computes the value of each request.
    pub fn from_fn(value: impl FnMut(Actor) -> T) -> PerActor<T> {
        PerActor(Actor::BOTH.map(value))
    }
}

impl<T> Index<Actor> for PerActor<T> {
    type Output = T;

    fn index(&self, actor: Actor) -> &T {
        &self.0[actor as usize]
    }
}

impl<T> IndexMut<Actor> for PerActor<T> {
    fn index_mut(&mut self, actor: Actor) -> &mut T {
        &mut self.0[actor as usize]
    }
}
