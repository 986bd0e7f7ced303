//! The space between a Han character and a Latin word. A translation cannot know which of them an argument will have.

/// Appends `next` to `text`, with that space if they need one.
pub(crate) fn append(text: &mut String, next: &str) {
    if let (Some(left), Some(right)) = (text.chars().next_back(), next.chars().next())
        && ((is_han(left) && is_latin(right)) || (is_latin(left) && is_han(right)))
    {
        let is_in_code = text.matches('`').count() % 2 == 1;
        if !is_in_code {
            text.push(' ');
        }
    }
    text.push_str(next);
}

/// Returns whether a character can end or begin a Latin word, a number or code in backticks.
pub(crate) fn is_latin(char: char) -> bool {
    char.is_ascii_alphanumeric() || char == '`'
}

fn is_han(char: char) -> bool {
    ('\u{4e00}'..='\u{9fff}').contains(&char)
}
