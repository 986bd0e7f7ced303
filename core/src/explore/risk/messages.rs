//! Estimates in words.

use super::Estimate;
use crate::i18n::Text;
use crate::tr;

impl Estimate {
    /// The estimate with its interval, and the bound of what was never seen.
    pub fn words(self) -> Text {
        let (low, high, unseen) = (shown(self.low), shown(self.high), shown(self.unseen));
        let Some(probability) = self.probability else {
            return tr!("not seen: at most {unseen} (95 %)", "未出现：至多 {unseen}（95%）", unseen);
        };
        if self.is_vague() {
            return tr!(
                "between {low} and {most}: too few runs to say more (seen so far: {value})",
                "在 {low} 到 {most} 之间：运行次数太少，还说不准（目前见到的合计 {value}）",
                low,
                most = shown(self.most()),
                value = shown(probability)
            );
        }
        let seen = tr!(
            "{value} (95 %: {low} to {high})",
            "{value}（95%：{low} 到 {high}）",
            value = shown(probability),
            low,
            high
        );
        if self.unseen < self.high - probability {
            return seen;
        }
        tr!(
            "{seen}, and at most {unseen} more from kinds of runs in which it was not seen",
            "{seen}；在没有见到它的那几类运行里，至多还有 {unseen}",
            seen,
            unseen
        )
    }

    /// The estimate in one number; `< bound` where little or nothing was seen of it.
    pub fn in_one_number(self) -> String {
        let known = self.probability.filter(|_| !self.is_vague());
        known.map_or_else(|| format!("< {}", shown(self.most())), shown)
    }
}

/// A number with three digits that count.
pub fn shown(value: f64) -> String {
    match value {
        0.0 => "0".to_owned(),
        1e-3..1.0 => format!("{value:.4}"),
        1.0..10.0 => format!("{value:.2}"),
        10.0..100.0 => format!("{value:.1}"),
        100.0..1e6 => format!("{value:.0}"),
        _ => format!("{value:.2e}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_seen_does_not_lead_where_most_may_be_unseen() {
        let told = |unseen| Estimate { probability: Some(0.02), low: 0.01, high: 0.04, unseen }.words().en;
        assert_eq!(told(0.0), "0.0200 (95 %: 0.0100 to 0.0400)");
        assert!(told(0.03).starts_with("0.0200 (95 %: 0.0100 to 0.0400), and at most 0.0300 more"));
        assert_eq!(told(600.0), "between 0.0100 and 600: too few runs to say more (seen so far: 0.0200)");
    }
}
