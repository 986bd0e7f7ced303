//! The programming languages whose files the resolver recognizes.

/// The language of a source file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceLanguage {
    Python,
    JavaScript,
    Java,
    Go,
    Ruby,
    Php,
    Shell,
}

impl SourceLanguage {
    /// Returns the language of a file with this extension, such as `py`.
    pub fn of_extension(extension: &str) -> Option<SourceLanguage> {
        match extension {
            "py" => Some(SourceLanguage::Python),
            "js" | "mjs" | "ts" => Some(SourceLanguage::JavaScript),
            "java" => Some(SourceLanguage::Java),
            "go" => Some(SourceLanguage::Go),
            "rb" => Some(SourceLanguage::Ruby),
            "php" => Some(SourceLanguage::Php),
            "sh" => Some(SourceLanguage::Shell),
            _ => None,
        }
    }

    /// Returns the shell command that starts `file`.
    pub fn start_command(self, file: &str) -> String {
        let launcher = match self {
            SourceLanguage::Python => "python3",
            SourceLanguage::JavaScript => "node",
            SourceLanguage::Java => "java",
            SourceLanguage::Go => "go run",
            SourceLanguage::Ruby => "ruby",
            SourceLanguage::Php => "php",
            SourceLanguage::Shell => "sh",
        };
        // Without quotes, the shell would also run a command in the name of the file.
        format!("{launcher} {}", shlex::try_quote(file).unwrap_or_default())
    }

    /// Returns the adapter of `locklab init` that is nearest to this language.
    pub fn starter(self) -> &'static str {
        match self {
            SourceLanguage::JavaScript => "node",
            SourceLanguage::Java => "java",
            SourceLanguage::Go => "go",
            SourceLanguage::Python | SourceLanguage::Ruby | SourceLanguage::Php | SourceLanguage::Shell => "python",
        }
    }
}
