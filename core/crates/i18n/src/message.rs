//! Translatable messages, and the macros that declare them.

use std::fmt;

use super::{Catalog, Language, Localize, Text};
use crate::spacing::append;

/// Declares a fixed [`Message`], also in a constant: `msg!("Timeline")`. Braces have no special meaning.
///
/// A context separates two meanings of the same English text: `msg!("clock" => "behind")`.
#[doc(hidden)]
#[macro_export]
#[expect(clippy::crate_in_macro_def, reason = "each crate has its own catalog")]
macro_rules! msg {
    ($context:literal => $english:literal $(,)?) => {
        $crate::Message::new(crate::translations, Some($context), $english)
    };
    ($english:literal $(,)?) => {
        $crate::Message::new(crate::translations, None, $english)
    };
}

/// Formats a message in every language, giving a [`Text`]: `tr!("{client} waits", client)`.
///
/// Arguments are written `name` or `name = value` and implement [`Localize`]. `{{` and `}}` are literal braces. With a
/// singular and a plural, the first argument is the count: `tr!("{count} fault" | "{count} faults", count)`. A context
/// is written as in [`msg!`](crate::msg).
#[doc(hidden)]
#[macro_export]
macro_rules! tr {
    (@value $name:ident) => { &$name };
    (@value $name:ident $value:expr) => { &$value };
    (@arguments $($name:ident $(= $value:expr)?),*) => {
        &[$((stringify!($name), $crate::tr!(@value $name $($value)?))),*]
    };
    ($one:literal | $many:literal, $count:ident $(= $number:expr)? $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::msg!($one).format_plural(
            $many,
            (stringify!($count), u64::from($crate::tr!(@value $count $($number)?).to_owned())),
            $crate::tr!(@arguments $($name $(= $value)?),*),
        )
    };
    ($first:literal $(=> $second:literal)? $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::msg!($first $(=> $second)?).format($crate::tr!(@arguments $($name $(= $value)?),*))
    };
}

/// The name of a placeholder and its value.
type Argument<'a> = (&'a str, &'a dyn Localize);

/// An English message and the catalog that translates it.
#[derive(Clone, Copy)]
pub struct Message {
    catalog: fn() -> &'static Catalog,
    context: Option<&'static str>,
    english: &'static str,
}

impl Message {
    #[doc(hidden)]
    pub const fn new(catalog: fn() -> &'static Catalog, context: Option<&'static str>, english: &'static str) -> Self {
        Message { catalog, context, english }
    }

    /// Returns the message in `language`.
    pub fn in_language(self, language: Language) -> &'static str {
        match language {
            Language::English => self.english,
            Language::Chinese => (self.catalog)().translate(self.context, self.english),
        }
    }

    /// Returns the message in every language.
    pub fn text(self) -> Text {
        Text::from_fn(|language| self.localize(language))
    }

    #[doc(hidden)]
    pub fn format(self, arguments: &[Argument]) -> Text {
        Text::from_fn(|language| fill(self.in_language(language), arguments, language))
    }

    #[doc(hidden)]
    pub fn format_plural(self, plural: &'static str, (name, count): (&str, u64), others: &[Argument]) -> Text {
        let arguments = [&[(name, &count as &dyn Localize)], others].concat();
        let english = if count == 1 { self.english } else { plural };
        Text::from_fn(|language| {
            let template = match language {
                Language::English => english,
                Language::Chinese => (self.catalog)().translate_plural(self.english, plural).unwrap_or(english),
            };
            fill(template, &arguments, language)
        })
    }
}

impl Localize for Message {
    fn localize(&self, language: Language) -> String {
        self.in_language(language).to_owned()
    }
}

impl From<Message> for Text {
    fn from(message: Message) -> Text {
        message.text()
    }
}

impl PartialEq for Message {
    fn eq(&self, other: &Message) -> bool {
        (self.context, self.english) == (other.context, other.english)
    }
}

impl Eq for Message {}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.english.fmt(f)
    }
}

/// Replaces each `{name}` with its argument, and each doubled brace with a single one.
fn fill(template: &str, arguments: &[Argument], language: Language) -> String {
    let mut filled = String::new();
    let mut rest = template;
    while let Some(at) = rest.find(['{', '}']) {
        let (brace, after) = rest[at..].split_at(1);
        append(&mut filled, &rest[..at]);
        let placeholder = after.split_once('}').filter(|_| brace == "{").and_then(|(name, after)| {
            arguments.iter().find(|(candidate, _)| *candidate == name).map(|(_, value)| (value, after))
        });
        rest = match placeholder {
            Some((value, after)) => {
                append(&mut filled, &value.in_message(language));
                after
            }
            None => {
                append(&mut filled, brace);
                after.strip_prefix(brace).unwrap_or(after)
            }
        };
    }
    append(&mut filled, rest);
    filled
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use super::*;

    const FILE: &str = r#"msgid ""
msgstr "Language: zh_CN\n"

msgid "{client} waited for {span}"
msgstr "{client} 等了 {span}"

msgid "behind"
msgstr "慢"

msgctxt "replica"
msgid "behind"
msgstr "未同步"

msgid "{count} fault"
msgid_plural "{count} faults"
msgstr[0] "{count} 次故障"

msgid "new"
msgstr ""
"#;

    fn message(context: Option<&'static str>, english: &'static str) -> Message {
        static CATALOG: LazyLock<Catalog> = LazyLock::new(|| Catalog::parse(FILE));
        Message::new(|| &CATALOG, context, english)
    }

    #[test]
    fn arguments_are_localized() {
        let span = Text::new("1.5 s", "1.5 秒");
        let text = message(None, "{client} waited for {span}").format(&[("client", &"A"), ("span", &span)]);
        assert_eq!(text, Text::new("A waited for 1.5 s", "A 等了 1.5 秒"));
    }

    #[test]
    fn a_context_selects_the_translation() {
        assert_eq!(message(None, "behind").in_language(Language::Chinese), "慢");
        assert_eq!(message(Some("replica"), "behind").in_language(Language::Chinese), "未同步");
    }

    #[test]
    fn the_count_selects_the_english_form() {
        let faults = |count| message(None, "{count} fault").format_plural("{count} faults", ("count", count), &[]);
        assert_eq!(faults(0), Text::new("0 faults", "0 次故障"));
        assert_eq!(faults(1), Text::new("1 fault", "1 次故障"));
        assert_eq!(faults(1_000), Text::new("1,000 faults", "1,000 次故障"));
    }

    #[test]
    fn an_untranslated_message_is_shown_in_english() {
        assert_eq!(message(None, "new").text(), Text::same("new"));
        assert_eq!(message(None, "absent").text(), Text::same("absent"));
    }

    #[test]
    fn a_latin_argument_is_set_off_from_chinese() {
        let filled = |template, name: &str| fill(template, &[("name", &name)], Language::Chinese);
        assert_eq!(filled("导致{name}出错", "`orders`"), "导致 `orders` 出错");
        assert_eq!(filled("导致{name}出错", "余额"), "导致余额出错");
        assert_eq!(filled("未知的 `{name}`", "余额"), "未知的 `余额`");
    }

    #[test]
    fn doubled_braces_and_braces_in_values_are_literal() {
        let arguments: &[Argument] = &[("key", &"{name}"), ("name", &"x")];
        assert_eq!(message(None, "{{key}} {key} {{{name}}}").format(arguments).english(), "{key} {name} {x}");
    }
}
