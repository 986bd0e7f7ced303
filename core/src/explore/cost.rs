//! How simple a run is.

use crate::i18n::Text;
use crate::time::Time;
use crate::tr;

/// How simple a run is: fewest faults first, then fewest choices, then shortest. Packed into one number, which compares in that order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Cost(u64);

const TIME_BITS: u32 = 44;
const CHOICE_BITS: u32 = 12;

impl Cost {
    /// Before the first step.
    pub const NOTHING: Cost = Cost(0);

    /// The cost of a run. More than 255 faults, 4,095 choices or 203 days count as that many.
    pub fn new(faults: u32, choices: u32, length: Time) -> Cost {
        let faults = u64::from(faults.min((1 << (64 - TIME_BITS - CHOICE_BITS)) - 1));
        let choices = u64::from(choices.min((1 << CHOICE_BITS) - 1));
        let length = length.0.min((1 << TIME_BITS) - 1);
        Cost(faults << (TIME_BITS + CHOICE_BITS) | choices << TIME_BITS | length)
    }

    /// The same faults and choices in a run of this length.
    pub(super) fn lasting(self, length: Time) -> Cost {
        Cost::new(self.faults(), self.choices(), length)
    }

    /// How many faults.
    pub fn faults(self) -> u32 {
        (self.0 >> (TIME_BITS + CHOICE_BITS)) as u32
    }

    /// How many choices that were not the default.
    pub fn choices(self) -> u32 {
        (self.0 >> TIME_BITS) as u32 & ((1 << CHOICE_BITS) - 1)
    }

    /// How long the run is.
    pub fn length(self) -> Time {
        Time(self.0 & ((1 << TIME_BITS) - 1))
    }

    /// What a search has looked at in full that has come to runs with as many faults and choices.
    pub fn done_before(self) -> Text {
        let with = match self.faults() {
            0 => tr!("without a fault", "没有故障"),
            1 => tr!("with one fault", "有 1 个故障"),
            faults => tr!("with {faults} faults", "有 {faults} 个故障", faults),
        };
        let whole = match self.faults() {
            0 => None,
            1 => Some(tr!("every run without a fault", "没有故障的全部运行")),
            faults => Some(tr!("every run with fewer than {faults} faults", "少于 {faults} 个故障的全部运行", faults)),
        };
        let begun = match self.choices() {
            0 => None,
            1 => Some(tr!("the runs {with} and with no other choice", "{with}且没有其他选择的运行", with)),
            choices => Some(tr!(
                "the runs {with} and with fewer than {choices} other choices",
                "{with}且其他选择少于 {choices} 个的运行",
                with,
                choices
            )),
        };
        match (whole, begun) {
            (Some(whole), Some(begun)) => {
                tr!("{whole}, and {begun}", "{whole}，以及{begun}", whole, begun)
            }
            (Some(done), None) | (None, Some(done)) => done,
            (None, None) => tr!("not even the run without a fault", "连没有故障的运行都还没查完"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fewer_faults_come_before_fewer_choices_before_a_shorter_run() {
        let simple = Cost::new(1, 0, Time(9_000_000));
        let chosen = Cost::new(1, 1, Time(5));
        let hard = Cost::new(2, 0, Time(1));
        assert!(Cost::NOTHING < simple && simple < chosen && chosen < hard);
        assert_eq!((chosen.faults(), chosen.choices(), chosen.length()), (1, 1, Time(5)));
    }

    #[test]
    fn what_has_been_looked_at_is_said_in_words() {
        let told = |faults, choices| Cost::new(faults, choices, Time::START).done_before().en;
        assert_eq!(told(0, 0), "not even the run without a fault");
        assert_eq!(told(1, 0), "every run without a fault");
        let one = "every run without a fault, and the runs with one fault and with no other choice";
        assert_eq!(told(1, 1), one);
        let two = "every run with fewer than 2 faults, and the runs with 2 faults and with fewer than 3 other choices";
        assert_eq!(told(2, 3), two);
    }
}
