//! A minimal SVG and HTML writer that escapes all text and closes every element.

use std::fmt::{Display, Write};

/// An SVG or HTML document being written.
#[derive(Default)]
pub(crate) struct Markup {
    text: String,
    open: Vec<&'static str>,
    /// The group from [`Markup::open_collapsible`], which is held back for as long as it has at most one child.
    pending: Option<PendingGroup>,
}

struct PendingGroup {
    attributes: Attributes,
    child: Option<(&'static str, Attributes)>,
}

type Attributes = Vec<(&'static str, String)>;

impl Markup {
    /// Opens an element; its children follow until [`Markup::close`].
    pub fn open(&mut self, name: &'static str, attributes: &[(&str, &dyn Display)]) {
        self.tag(name, attributes, ">");
        self.open.push(name);
    }

    /// Opens a `<g>` that is merged into its child if it has only one. This keeps the DOM small.
    pub fn open_collapsible(&mut self, attributes: &[(&'static str, &dyn Display)]) {
        self.flush_pending();
        self.pending = Some(PendingGroup { attributes: owned(attributes), child: None });
    }

    /// Closes the element that was opened last.
    pub fn close(&mut self) {
        if let Some(PendingGroup { attributes, child }) = self.pending.take() {
            let (name, child_attributes) = child.unwrap_or(("g", Vec::new()));
            self.tag(name, &borrowed(&merge_attributes(attributes, child_attributes)), "/>\n");
        } else if let Some(name) = self.open.pop() {
            let _ = writeln!(self.text, "</{name}>");
        }
    }

    /// Writes an element without children.
    pub fn leaf(&mut self, name: &'static str, attributes: &[(&'static str, &dyn Display)]) {
        match &mut self.pending {
            Some(PendingGroup { child: child @ None, .. }) => *child = Some((name, owned(attributes))),
            _ => self.tag(name, attributes, "/>\n"),
        }
    }

    /// Writes an element that contains only text.
    pub fn text(&mut self, name: &'static str, attributes: &[(&str, &dyn Display)], text: &str) {
        self.tag(name, attributes, ">");
        escape_into(&mut self.text, text);
        let _ = writeln!(self.text, "</{name}>");
    }

    /// Writes trusted markup without escaping it. Never pass text from a history.
    pub fn raw(&mut self, markup: &str) {
        self.flush_pending();
        self.text.push_str(markup);
    }

    /// Closes any open elements and returns the document.
    pub fn finish(mut self) -> String {
        while self.pending.is_some() || !self.open.is_empty() {
            self.close();
        }
        self.text
    }

    /// Writes the pending group as an ordinary `<g>`.
    fn flush_pending(&mut self) {
        if let Some(PendingGroup { attributes, child }) = self.pending.take() {
            self.open("g", &borrowed(&attributes));
            child.into_iter().for_each(|(name, attributes)| self.leaf(name, &borrowed(&attributes)));
        }
    }

    fn tag(&mut self, name: &str, attributes: &[(&str, &dyn Display)], end: &str) {
        self.flush_pending();
        let _ = write!(self.text, "<{name}");
        for (key, value) in attributes {
            self.text.extend([" ", key, "=\""]);
            let _ = write!(Escaped(&mut self.text), "{value}");
            self.text.push('"');
        }
        self.text.push_str(end);
    }
}

fn owned(attributes: &[(&'static str, &dyn Display)]) -> Attributes {
    attributes.iter().map(|(key, value)| (*key, value.to_string())).collect()
}

fn borrowed(attributes: &Attributes) -> Vec<(&'static str, &dyn Display)> {
    attributes.iter().map(|(key, value)| (*key, value as &dyn Display)).collect()
}

/// Merges a group's attributes with its child's. Classes are concatenated; otherwise the group wins.
fn merge_attributes(group: Attributes, child: Attributes) -> Attributes {
    let mut merged = group;
    for (key, value) in child {
        match merged.iter_mut().find(|(known, _)| *known == key) {
            Some((_, classes)) if key == "class" && !value.is_empty() => *classes += &format!(" {value}"),
            Some(_) => {}
            None => merged.push((key, value)),
        }
    }
    merged
}

/// A writer that escapes its input.
struct Escaped<'t>(&'t mut String);

impl Write for Escaped<'_> {
    fn write_str(&mut self, text: &str) -> std::fmt::Result {
        escape_into(self.0, text);
        Ok(())
    }
}

/// Escapes `text` for XML or HTML content and attribute values, dropping characters that XML forbids.
pub fn escape(text: &str) -> String {
    let mut escaped = String::new();
    escape_into(&mut escaped, text);
    escaped
}

fn escape_into(into: &mut String, text: &str) {
    // Fast path for numbers and plain names.
    if text.bytes().all(|byte| matches!(byte, b' '..=b'~') && !matches!(byte, b'&' | b'<' | b'>' | b'"' | b'\'')) {
        return into.push_str(text);
    }
    for char in text.chars() {
        match char {
            '&' => into.push_str("&amp;"),
            '<' => into.push_str("&lt;"),
            '>' => into.push_str("&gt;"),
            '"' => into.push_str("&quot;"),
            '\'' => into.push_str("&#39;"),
            '\t' | '\n' => into.push(char),
            '\u{fffe}' | '\u{ffff}' => {}
            char if char.is_control() => {}
            char => into.push(char),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn single_child_group_is_collapsed() {
        let mut markup = Markup::default();
        for shapes in 0..3 {
            markup.open_collapsible(&[("id", &shapes), ("class", &"bar")]);
            (0..shapes).for_each(|shape| markup.leaf("line", &[("class", &"soft"), ("x1", &shape)]));
            markup.close();
        }
        let two = "<g id=\"2\" class=\"bar\"><line class=\"soft\" x1=\"0\"/>\n<line class=\"soft\" x1=\"1\"/>\n</g>\n";
        let expected = format!("<g id=\"0\" class=\"bar\"/>\n<line id=\"1\" class=\"bar soft\" x1=\"0\"/>\n{two}");
        assert_eq!(markup.finish(), expected);
    }

    #[test]
    fn escapes_text_and_attributes() {
        let mut markup = Markup::default();
        markup.text("title", &[("class", &"a\"b")], "</title><script>alert('x')\u{0}</script>");
        assert_eq!(
            markup.finish(),
            "<title class=\"a&quot;b\">&lt;/title&gt;&lt;script&gt;alert(&#39;x&#39;)&lt;/script&gt;</title>\n"
        );
    }
}
