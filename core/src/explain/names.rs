//! Display names of clients and servers.

use crate::history::{Header, Machine};
use crate::i18n::Text;
use crate::tr;
use crate::wire::{ClientId, NodeId};

pub fn client(header: &Header, id: ClientId) -> String {
    header.clients.get(usize::from(id.0)).map_or_else(|| format!("#{}", id.0), |client| client.name.clone())
}

pub fn clients(header: &Header, ids: &[ClientId]) -> Vec<String> {
    ids.iter().map(|id| client(header, *id)).collect()
}

pub fn node(header: &Header, id: NodeId) -> String {
    header.nodes.get(usize::from(id.0)).map_or_else(|| format!("#{}", id.0), |node| node.name.clone())
}

pub fn machine(header: &Header, machine: Machine) -> Text {
    match machine {
        Machine::Client(id) => Text::same(client(header, id)),
        Machine::Node(id) => Text::same(node(header, id)),
        Machine::Resource => tr!("the resource", "资源"),
    }
}

/// Truncates a key, value or command so that it fits in a sentence.
pub fn shorten(text: &str) -> String {
    const MAX_CHARS: usize = 40;
    if text.chars().count() <= MAX_CHARS {
        return text.to_owned();
    }
    text.chars().take(MAX_CHARS - 1).chain(['…']).collect()
}
