//! Every duration that Locklab prints is accepted wherever a scenario takes one, and messages round theirs.

use std::sync::LazyLock;

use locklab_core::i18n::{Catalog, Language, Localize, Message, Text};
use locklab_core::scenario::set;
use locklab_core::time::{Rounded, Short, Span, Time};
use proptest::prelude::*;

use crate::support;

/// Has a duration in each kind of place. `@` stands for it.
const TEMPLATE: &str = r#"title = "durations"
    clocks.A = "-@ 50ppm"
    lock = { kind = "redisson", lease = "@" }
    client = [{ name = "A", starts = "@", steps = ["lock ttl=@ cancel=@", "@", "unlock"] }]
    fault = [{ pause = "A", at = "A.acquired #1 + @", for = "@" }, { clock = "redis", step = "+@", at = "@" }]"#;

/// Durations of up to 100 days, many of them round in some unit.
fn spans() -> impl Strategy<Value = Span> {
    let units = prop::sample::select(vec![1, 1_000, 1_000_000, 60_000_000, 3_600_000_000]);
    (0..2_400_u64, units.clone(), 0..2_u64, units)
        .prop_map(|(count, unit, more, other)| Span(count * unit + more * other))
}

fn printed_forms(span: Span) -> Vec<String> {
    let time = Time::START + span;
    let localized = |language| [span.localize(language), Short(span).localize(language), time.localize(language)];
    Language::ALL.into_iter().flat_map(localized).chain([span.to_string(), time.to_string()]).collect()
}

proptest! {
    #[test]
    fn every_printed_form_parses_to_the_same_duration(span in spans()) {
        for text in printed_forms(span) {
            prop_assert_eq!(text.parse(), Ok(span), "{}", text);
        }
        for language in Language::ALL {
            prop_assert_eq!(Rounded(span).localize(language).parse(), Ok(Rounded(span).span()));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn every_printed_form_means_the_same_in_a_scenario(span in spans()) {
        let span = span.max(Span::from_millis(1));
        let parse = |text: &str| {
            let source = set(&TEMPLATE.replace('@', text), &format!("A.wait={text}")).expect("A exists");
            support::scenario("durations", &source)
        };
        let expected = parse(&format!("{}us", span.micros()));
        for text in printed_forms(span) {
            prop_assert_eq!(&parse(&text), &expected, "{}", text);
        }
    }
}

/// Returns a message with two arguments.
fn pair(first: &dyn Localize, second: &dyn Localize) -> Text {
    static CATALOG: LazyLock<Catalog> = LazyLock::new(|| Catalog::parse("msgid \"\"\nmsgstr \"Language: zh_CN\\n\"\n"));
    Message::new(|| &CATALOG, None, "{first}, {second}").format(&[("first", first), ("second", second)])
}

#[test]
fn a_message_rounds_durations_as_far_as_they_stay_apart() {
    for (first, second, expected) in [
        (15_002_310, 10_018_960, "15 s, 10 s"),
        (10_002_310, 10_000_000, "10.002 s, 10 s"),
        (9_999_000, 10_000_000, "9.999 s, 10 s"),
        (7_666_666, 7_666_666, "7.67 s, 7.67 s"),
        (3_661_001_000, 1_000, "1 h 1 min 1 s, 1 ms"),
    ] {
        assert_eq!(pair(&Span(first), &Span(second)).english(), expected);
    }
    assert_eq!(pair(&Time(10_021_378), &Span(10_018_960)).chinese(), "10.021 秒, 10 秒");
    assert_eq!(pair(&Time(250), &Short(Span(6_999_000))).english(), "0.0003s, 6.999s");
}

#[test]
fn a_clause_gets_its_digits_back_beside_a_near_miss() {
    let clause = pair(&"paused", &Span(10_001_000));
    assert_eq!(clause.english(), "paused, 10 s");
    assert_eq!(pair(&clause, &Span::from_secs(10)).english(), "paused, 10.001 s, 10 s");
}

proptest! {
    #[test]
    fn rounding_keeps_the_order_of_durations(base in spans(), offsets in [0..200_000_u64, 0..2_000, 0..200_000]) {
        let exact = offsets.map(|offset| base + Span(offset) - Span(1_000));
        let message = pair(&pair(&exact[0], &exact[1]), &exact[2]);
        let shown: Vec<Span> = message.english().split(", ").map(|text| text.parse().unwrap()).collect();
        for (first, second) in [(0, 1), (0, 2), (1, 2)] {
            prop_assert_eq!(shown[first].cmp(&shown[second]), exact[first].cmp(&exact[second]), "{:?}", message);
        }
    }
}
