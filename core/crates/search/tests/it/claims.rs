//! Claim, act, record: what each program guarantees under any one pause or crash.

use locklab_checker::Property;
use locklab_search::SearchAnswer;

use crate::{search_in, summary};

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn without_a_key_the_choice_is_between_a_repeat_and_a_loss() {
    const REPEAT: &[Property] = &[Property::ExactlyOnce];
    const LOSS: &[Property] = &[Property::AllOrNothing];
    const ONCE: &[Property] = &[];
    for (claim, has_key, after_pause, after_crash) in
        [("", false, REPEAT, REPEAT), ("", true, ONCE, ONCE), ("'claim',", false, ONCE, LOSS)]
    {
        let text = format!(
            "title = 'Claim, act, record'
            lock = {{ kind = 'token-lua', ttl = '2s', retry = '1s' }}
            resource = {{ kind = 'job', guard = 'unique-key' }}
            third_party.idempotency_key = {has_key}
            [[client]]
            name = 'A'
            count = 2
            steps = ['lock', 'read', {claim} 'call', 'write call-result', 'unlock']
            skip_if_done = true
            redeliver_after = '3s'"
        );
        assert_eq!(harm(&text, "pause=1"), after_pause, "{text}");
        assert_eq!(harm(&text, "crash=1"), after_crash, "{text}");
    }
}

fn harm(text: &str, faults: &str) -> Vec<Property> {
    let search = search_in(text, "token-lua", faults, &[Property::ExactlyOnce, Property::AllOrNothing]);
    let violated = search.answers().filter(|(_, answer)| match answer {
        SearchAnswer::Violated(_) => true,
        SearchAnswer::Holds => false,
        _ => panic!("{}", summary(&search)),
    });
    violated.map(|(property, _)| property).collect()
}
