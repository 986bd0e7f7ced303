//! Who looks on at a run that nobody will read.

use educe::Educe;

use crate::check::Judge;
use crate::history::Event;
use crate::sim::{Model, Sink, World, is_news, patience};
use crate::time::{Span, Time};

/// Judges what happens, and keeps nothing else but when something new last did.
#[derive(Educe, Debug)]
#[educe(Clone)]
pub(super) struct Onlooker {
    pub judge: Judge,
    /// When something new last happened.
    pub news: Time,
}

impl Onlooker {
    /// Who has seen nothing yet.
    pub fn new(judge: Judge) -> Onlooker {
        Onlooker { judge, news: Time::START }
    }
}

impl Sink for Onlooker {
    const LOOKS: bool = true;

    fn take(&mut self, event: Event) {
        if is_news(&event.what) {
            self.news = event.at;
        }
        self.judge.step(&event);
    }
}

/// Watches whether a run only repeats itself: nothing new has come, for long, of all that was pending when something last did.
#[derive(Clone, Copy, Debug)]
pub(super) struct Watch {
    news: Time,
    pending: Time,
    patience: Span,
}

impl Watch {
    /// A watch that begins here. `within`: how soon who waits for a free lock has to get it.
    pub fn new(world: &World<Model, Onlooker>, within: Span) -> Watch {
        Watch { news: world.sink().news, pending: world.last_pending(), patience: patience(within) }
    }

    /// Whether the run only repeats itself by now. It has to be asked after each step.
    pub fn is_over(&mut self, world: &World<Model, Onlooker>) -> bool {
        if world.sink().news != self.news {
            (self.news, self.pending) = (world.sink().news, world.last_pending());
        }
        world.now().since(self.pending) > self.patience
    }
}
