//! Paragraphs with words in code and words with weight: what the lessons' Markdown has.

use yew::{Html, html};

/// A text of paragraphs that are set apart by empty lines.
pub fn prose(text: &str) -> Html {
    html! { <div class="prose">{ for text.split("\n\n").filter(|part| !part.trim().is_empty()).map(paragraph) }</div> }
}

/// One line of it, such as a point of a list.
pub fn inline(text: &str) -> Html {
    // Between backquotes stands code; what stands outside may have weight.
    let parts = text.split('`').enumerate().map(|(place, part)| match place % 2 {
        1 => html! { <code>{ part.to_owned() }</code> },
        _ => weighted(part),
    });
    html! { <>{ for parts }</> }
}

fn paragraph(text: &str) -> Html {
    let joined = text.lines().collect::<Vec<_>>();
    html! { <p>{ inline(&unwrapped(&joined)) }</p> }
}

/// The lines of a paragraph as one: set apart by a space, except between Chinese characters.
fn unwrapped(lines: &[&str]) -> String {
    lines.iter().fold(String::new(), |mut text, line| {
        let is_latin = |character: char| character.is_ascii();
        let joint = text.chars().next_back().is_some_and(is_latin) || line.chars().next().is_some_and(is_latin);
        if !text.is_empty() && joint {
            text.push(' ');
        }
        text.push_str(line.trim());
        text
    })
}

/// The units that a number keeps on its line.
const UNITS: [&str; 5] = ["s", "ms", "µs", "min", "h"];

/// A text in which no line ends between a number and its unit.
pub fn typeset(text: &str) -> String {
    let is_unit = |word: &str| UNITS.contains(&word.trim_end_matches(|last: char| last.is_ascii_punctuation()));
    let mut words = text.split(' ');
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |mut set, word| {
        let belongs = set.ends_with(|last: char| last.is_ascii_digit()) && is_unit(word);
        set.push(if belongs { '\u{a0}' } else { ' ' });
        set + word
    })
}

fn weighted(text: &str) -> Html {
    let text = typeset(text);
    let parts = text.split('*').enumerate().map(|(place, part)| match place % 2 {
        1 => html! { <em>{ part.to_owned() }</em> },
        _ => html! { <>{ part.to_owned() }</> },
    });
    html! { <>{ for parts }</> }
}

#[cfg(test)]
mod tests {
    use super::typeset;

    #[test]
    fn a_number_keeps_its_unit() {
        assert_eq!(typeset("A works for 2 s, at 11 s? 5 ms"), "A works for 2\u{a0}s, at 11\u{a0}s? 5\u{a0}ms");
        assert_eq!(typeset(" 3 steps of 5 nodes "), " 3 steps of 5 nodes ");
        assert_eq!(typeset("租约 10 秒"), "租约 10 秒");
    }
}
