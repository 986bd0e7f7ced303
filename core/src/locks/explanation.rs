//! Embeds the lock explanations in `core/content/locks`.

/// Expands to the Markdown explanation of a lock, as `[English, Chinese]`.
macro_rules! explanation {
    ($name:literal) => {
        [
            include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/content/locks/", $name, ".en.md")),
            include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/content/locks/", $name, ".zh.md")),
        ]
    };
}

pub(super) use explanation;
