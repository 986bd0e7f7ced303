//! User-visible text for estimates, strata and sampler errors.

use super::{Estimate, Kind, NoRisk, Strike};
use crate::i18n::Text;
use crate::time::Span;
use crate::tr;

impl Estimate {
    /// Describes the estimate, its confidence interval and any significant unobserved risk.
    pub fn words(self) -> Text {
        let (low, high, unseen) = (shown(self.low), shown(self.high), shown(self.unseen));
        let Some(probability) = self.probability else {
            return tr!(
                "not observed; at most {unseen} (95% confidence)",
                "未观察到；至多 {unseen}（95% 置信度）",
                unseen
            );
        };
        if self.is_vague() {
            return tr!(
                "between {low} and {most} (too few runs; observed {value})",
                "{low} 到 {most} 之间（运行次数不足；观测值 {value}）",
                low,
                most = shown(self.most()),
                value = shown(probability)
            );
        }
        let seen = tr!(
            "{value} (95% CI: {low} to {high})",
            "{value}（95% 置信区间：{low} 到 {high}）",
            value = shown(probability),
            low,
            high
        );
        if self.unseen < self.high - probability {
            return seen;
        }
        tr!(
            "{seen}, plus at most {unseen} from kinds of run with no observed violation",
            "{seen}；未观察到违例的各类运行至多再增加 {unseen}",
            seen,
            unseen
        )
    }

    /// Formats the point estimate, or `< bound` if it is missing or imprecise.
    pub fn in_one_number(self) -> String {
        let known = self.probability.filter(|_| !self.is_vague());
        known.map_or_else(|| format!("< {}", shown(self.most())), shown)
    }
}

impl Kind {
    /// Describes the faults in the stratum's runs.
    pub fn title(&self) -> Text {
        match self {
            Kind::Nothing => tr!("no faults", "无故障"),
            Kind::One(Strike::Pause(band)) if band.least == band.most => {
                tr!("one pause of {max}", "一次 {max}的暂停", max = band.most)
            }
            Kind::One(Strike::Pause(band)) => {
                tr!("one pause of {min} to {max}", "一次 {min}到 {max}的暂停", min = band.least, max = band.most)
            }
            Kind::One(Strike::Failover(_)) => tr!("one failover", "一次故障转移"),
            Kind::One(Strike::Restart(..)) => tr!("one server restart", "一次服务器重启"),
            Kind::Several(_) => tr!("two or more faults", "两次及以上故障"),
        }
    }
}

pub(super) fn no_acquisition() -> NoRisk {
    NoRisk {
        why: tr!("no client acquires the lock in the fault-free run", "无故障运行中没有客户端获取到锁")
    }
}

pub(super) fn too_many_faults(max: u64, window: Span) -> NoRisk {
    NoRisk {
        why: tr!(
            "the model predicts more than {max} faults in a {window} run",
            "按此模型，一次 {window}的运行中故障超过 {max} 次",
            max,
            window
        ),
    }
}
/// Formats a number with about three significant digits.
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
        assert_eq!(told(0.0), "0.0200 (95% CI: 0.0100 to 0.0400)");
        assert!(told(0.03).starts_with("0.0200 (95% CI: 0.0100 to 0.0400), plus at most 0.0300"));
        assert_eq!(told(600.0), "between 0.0100 and 600 (too few runs; observed 0.0200)");
    }
}
//@ words description, unseen unobserved, seen observed, most upper, in_one_number short_label, known precise, shown format_number, told describe, what_was_seen_does_not_lead_where_most_may_be_unseen imprecise_estimates_lead_with_the_range
