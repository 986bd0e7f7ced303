//! The holder rule for Redlock.

use std::sync::Arc;

use litemap::LiteMap;

use super::{NodeRecords, Ownership};
use crate::history::Mode;
use crate::locks::TokenFormat;
use crate::time::Time;
use crate::wire::{ClientId, NodeId, Record, RecordValue};

/// Returns the owner of the token that is stored on a majority of `nodes`, if there is one.
pub(super) fn find_holder<'a>(
    now: Time,
    key: &str,
    format: TokenFormat,
    nodes: impl Iterator<Item = &'a NodeRecords<'a>>,
    names: &[Arc<str>],
) -> Option<Ownership> {
    let mut configured = 0;
    let mut votes: LiteMap<&str, Vec<&Record>> = LiteMap::new();
    for node in nodes {
        configured += 1;
        let Some(record) = node.records.get(key).filter(|record| record.expires_at.is_none_or(|expiry| expiry > now))
        else {
            continue;
        };
        if let RecordValue::Text(token) = &record.value {
            votes.entry(token).or_default().push(record);
        }
    }
    let quorum = configured / 2 + 1;
    let (token, mut records) = votes.into_iter().find(|(_, records)| records.len() >= quorum)?;
    // The lease ends when fewer than `quorum` records remain.
    records.sort_by_key(|record| std::cmp::Reverse(record.expires_at.unwrap_or(Time::NEVER)));
    let expires_at = records[quorum - 1].expires_at;
    let (holder, number) = parse_token(token, format, names).or_else(|| Some((records[0].created_by?, 0)))?;
    Some(Ownership { holder, mode: Mode::Exclusive, expires_at, lease_id: (NodeId::default(), number) })
}

/// Parses an owner token into its client and acquisition number.
pub(super) fn parse_token(token: &str, format: TokenFormat, names: &[Arc<str>]) -> Option<(ClientId, u64)> {
    let (name, number) = match format {
        TokenFormat::Unique => {
            let (name, number) = token.rsplit_once('-')?;
            (name, number.parse().ok()?)
        }
        TokenFormat::PerClient => (token, 0),
        TokenFormat::Fixed => return None,
    };
    let client = names.iter().position(|known| **known == *name)?;
    Some((ClientId(client as u16), number))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Span;
    use crate::wire::SharedRecords;

    /// For each node, the stored token and its expiry in seconds, if any.
    type NodeTokens<'a> = &'a [Option<(&'a str, u64)>];

    fn holder(format: TokenFormat, nodes: NodeTokens) -> Option<(u16, u64, Option<u64>)> {
        let second = |number| Time::START + Span::from_secs(number);
        let records: Vec<SharedRecords> = nodes
            .iter()
            .map(|stored| {
                stored
                    .map(|(token, expiry_secs)| {
                        let (value, expires_at) = (RecordValue::Text(token.to_owned()), Some(second(expiry_secs)));
                        let record = Record { value, expires_at, created_by: Some(ClientId(1)), generation: 1 };
                        ("lock".into(), record.into())
                    })
                    .into_iter()
                    .collect()
            })
            .collect();
        let nodes: Vec<NodeRecords> = records
            .iter()
            .enumerate()
            .map(|(node, records)| NodeRecords { node: NodeId(node as u8), serves_clients: node == 0, records })
            .collect();
        let names = ["A".into(), "B".into(), "A-1".into()];
        let ownership = find_holder(second(5), "lock", format, nodes.iter(), &names)?;
        Some((
            ownership.holder.0,
            ownership.lease_id.1,
            ownership.expires_at.map(|expires_at| expires_at.0 / 1_000_000),
        ))
    }

    #[test]
    fn lock_is_held_while_a_majority_of_nodes_store_the_token() {
        let a = |expires_at| Some(("A-1", expires_at));
        let unique = |nodes: NodeTokens| holder(TokenFormat::Unique, nodes);
        assert_eq!(unique(&[a(10), a(11), a(12), a(13), a(14)]), Some((0, 1, Some(12))));
        assert_eq!(unique(&[a(10), None, a(12), None, a(14)]), Some((0, 1, Some(10))));
        assert_eq!(unique(&[a(10), None, a(12), None, None]), None);
        assert_eq!(unique(&[a(5), None, a(12), None, a(14)]), None, "an expired record does not count");
        assert_eq!(unique(&[a(10), a(10), None, None]), None, "half is not a majority");
        assert_eq!(
            unique(&[a(10), a(10), Some(("B-7", 9)), Some(("B-7", 9)), Some(("B-7", 9))]),
            Some((1, 7, Some(9)))
        );
    }

    #[test]
    fn different_tokens_of_one_client_do_not_form_a_quorum() {
        assert_eq!(holder(TokenFormat::Unique, &[Some(("A-1", 9)), Some(("A-2", 9)), None]), None);
    }

    #[test]
    fn tokens_are_parsed_according_to_their_format() {
        let all = |token| [Some((token, 9)); 3];
        assert_eq!(holder(TokenFormat::Unique, &all("A-1-2")), Some((2, 2, Some(9))));
        assert_eq!(holder(TokenFormat::PerClient, &all("A-1")), Some((2, 0, Some(9))));
        assert_eq!(holder(TokenFormat::Fixed, &all("locked")), Some((1, 0, Some(9))), "falls back to the creator");
    }
}
