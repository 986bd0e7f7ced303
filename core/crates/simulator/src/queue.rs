//! The event queue.
//!
//! A *parked* event, such as a message that a partition holds back, has no time yet and waits at [`Time::NEVER`].

use educe::Educe;
use locklab_history::time::Time;

/// The default order of simultaneous events: faults, then servers, then clients in scenario order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Rank(pub u32);

impl Rank {
    pub const FAULT: Rank = Rank(0);
    pub const SERVER: Rank = Rank(1);

    pub fn client(client: locklab_history::wire::ClientId) -> Rank {
        Rank(2 + u32::from(client.0))
    }
}

/// Identifies one of the events at the next [instant](locklab_history::time::Time).
#[derive(Clone, Copy, Debug)]
pub(super) struct Place {
    pub rank: Rank,
    /// The position among the events of that rank, from 0.
    pub depth: u32,
}

#[derive(Clone, Debug)]
struct Entry<T> {
    at: Time,
    rank: Rank,
    item: T,
}

/// A priority queue ordered by time, then rank, then insertion order.
///
/// A sorted vector is faster than a heap here: few events are pending, and most new ones are the latest.
#[derive(Educe, Debug)]
#[educe(Clone)]
pub(super) struct Queue<T> {
    /// In descending order, so that the next event is popped from the end.
    entries: Vec<Entry<T>>,
}

impl<T> Entry<T> {
    fn key(&self) -> (Time, Rank) {
        (self.at, self.rank)
    }
}

impl<T> Queue<T> {
    pub fn new() -> Queue<T> {
        Queue { entries: Vec::new() }
    }

    pub fn push(&mut self, at: Time, rank: Rank, item: T) {
        let entry = Entry { at, rank, item };
        // The vector is popped from its end, so inserting before equal keys lets the older entries go first.
        let position = self.entries.iter().position(|other| other.key() <= entry.key());
        self.entries.insert(position.unwrap_or(self.entries.len()), entry);
    }

    /// Returns the time of the next event, ignoring events parked at [`Time::NEVER`].
    pub fn next_time(&self) -> Option<Time> {
        self.entries.last().map(|entry| entry.at).filter(|at| *at != Time::NEVER)
    }

    pub fn peek(&self) -> Option<&T> {
        self.entries.last().map(|entry| &entry.item)
    }

    pub fn pop(&mut self) -> Option<T> {
        self.entries.pop().map(|entry| entry.item)
    }

    /// Moves the matching parked events from [`Time::NEVER`] to `at`, ahead of other events with that time and rank.
    pub fn unpark(&mut self, at: Time, predicate: impl Fn(&T) -> bool) {
        let parked = self.entries.iter().take_while(|entry| entry.at == Time::NEVER).count();
        let matching: Vec<Entry<T>> = self.entries.extract_if(..parked, |entry| predicate(&entry.item)).collect();
        for entry in matching {
            let position = self.entries.iter().position(|other| other.key() < (at, entry.rank));
            self.entries.insert(position.unwrap_or(self.entries.len()), Entry { at, ..entry });
        }
    }

    pub fn retain(&mut self, keep: impl Fn(&T) -> bool) {
        self.entries.retain(|entry| keep(&entry.item));
    }

    /// Returns whether an event with this time and rank is pending.
    pub fn contains(&self, at: Time, rank: Rank) -> bool {
        self.entries.iter().rev().take_while(|entry| entry.at <= at).any(|entry| entry.key() == (at, rank))
    }

    /// Iterates over the events scheduled at [`Queue::next_time`].
    pub fn at_next_time(&self) -> impl Iterator<Item = &T> {
        let next = self.next_time();
        self.entries.iter().rev().take_while(move |entry| Some(entry.at) == next).map(|entry| &entry.item)
    }

    /// Iterates over all events, latest first.
    pub fn iter(&self) -> impl Iterator<Item = (Time, Rank, &T)> {
        self.entries.iter().map(|entry| (entry.at, entry.rank, &entry.item))
    }

    /// Iterates over the distinct ranks at the next instant. These are the alternatives of an ordering choice.
    pub fn ranks(&self) -> impl Iterator<Item = Rank> {
        let mut previous = None;
        self.at_next_instant().map(|entry| entry.rank).filter(move |rank| previous.replace(*rank) != Some(*rank))
    }

    /// Counts the [`Queue::ranks`].
    pub fn simultaneous_ranks(&self) -> u32 {
        self.ranks().count() as u32
    }

    /// Iterates over the events of `rank` at the next instant, in order.
    pub fn events_of(&self, rank: Rank) -> impl Iterator<Item = &T> {
        self.at_next_instant().filter(move |entry| entry.rank == rank).map(|entry| &entry.item)
    }

    /// Removes an event of the next instant.
    ///
    /// # Panics
    ///
    /// Panics if there is no such event.
    pub fn remove(&mut self, Place { rank, depth }: Place) -> T {
        let first = self.at_next_instant().position(|entry| entry.rank == rank).expect("the rank has an event");
        self.entries.remove(self.entries.len() - 1 - first - depth as usize).item
    }

    fn at_next_instant(&self) -> impl Iterator<Item = &Entry<T>> {
        let next = self.entries.last().map(|entry| entry.at);
        self.entries.iter().rev().take_while(move |entry| Some(entry.at) == next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simultaneous_events_are_ordered_by_rank_then_insertion() {
        let mut queue = Queue::new();
        queue.push(Time(5), Rank(3), "b1");
        queue.push(Time(5), Rank(2), "a1");
        queue.push(Time(5), Rank(3), "b2");
        queue.push(Time(1), Rank(9), "first");
        queue.push(Time(5), Rank(2), "a2");
        assert_eq!(queue.pop(), Some("first"));
        assert_eq!(queue.simultaneous_ranks(), 2);
        assert_eq!(queue.clone().remove(Place { rank: Rank(3), depth: 1 }), "b2");
        let rest: Vec<_> = std::iter::from_fn(|| queue.pop()).collect();
        assert_eq!(rest, ["a1", "a2", "b1", "b2"]);
    }

    #[test]
    fn unparked_events_keep_their_order() {
        let mut queue = Queue::new();
        queue.push(Time::NEVER, Rank(2), "parked");
        queue.push(Time::NEVER, Rank(2), "parked later");
        assert_eq!((queue.next_time(), queue.peek().copied()), (None, Some("parked")));
        queue.push(Time(5), Rank(2), "scheduled");
        queue.push(Time(5), Rank(1), "a server");
        queue.unpark(Time(5), |_| true);
        let all: Vec<_> = std::iter::from_fn(|| queue.pop()).collect();
        assert_eq!(all, ["a server", "parked", "parked later", "scheduled"]);
    }
}
