//! `locklab init`: writes a working starter for `locklab compare`, `race` or `review`. The files are in `examples/`.

use std::fs;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use locklab_core::i18n::Language;
use locklab_core::tr;
use locklab_core::view::document::Document;

use crate::error::{CliError, Exit, describe_io_error};
use crate::output::terminal;

/// Arguments of `locklab init`.
#[derive(Debug, Args)]
pub struct InitArgs {
    /// scenario for compare, race for an application; for a review, the adapter's language or definition (.lock file).
    #[arg(value_enum)]
    kind: Starter,
    /// The directory to write to. Existing files are never overwritten.
    #[arg(long, value_name = "DIR", default_value = ".")]
    dir: PathBuf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Starter {
    Scenario,
    Race,
    Python,
    Node,
    Java,
    Go,
    Definition,
}

/// Embeds files of a folder in `examples/` as `(name, content)` pairs.
macro_rules! example {
    ($dir:literal: $($file:literal),+) => {
        &[$(($file, include_str!(concat!("../../../examples/", $dir, "/", $file)))),+]
    };
}

impl Starter {
    /// Returns the name and content of each file, starting with the one to edit.
    fn files(self, language: Language) -> &'static [(&'static str, &'static str)] {
        match self {
            Starter::Scenario => match language {
                Language::English => example!("scenario": "our-system.toml"),
                Language::Chinese => example!("scenario/zh": "our-system.toml"),
            },
            Starter::Race => example!("race": "race.toml"),
            Starter::Python => example!("redis-py": "adapter.py", "requirements.txt", "review.sh"),
            Starter::Node => example!("node-redlock": "adapter.mjs", "package.json", "review.sh"),
            Starter::Java => example!("redisson": "Adapter.java", "pom.xml", "review.sh"),
            Starter::Go => example!("redsync": "adapter.go", "go.mod", "go.sum", "review.sh"),
            Starter::Definition => example!("definition": "my.lock"),
        }
    }
}

/// Writes the starter's files and prints the next step.
pub fn init(args: &InitArgs, language: Language) -> Result<Exit, CliError> {
    let path = |name: &str| args.dir.strip_prefix(".").unwrap_or(&args.dir).join(name).display().to_string();
    let files = args.kind.files(language);
    let paths: Vec<String> = files.iter().map(|(name, _)| path(name)).collect();
    if let Some(path) = paths.iter().find(|path| Path::new(path).symlink_metadata().is_ok()) {
        return Err(CliError::input(tr!("{path} already exists", path))
            .hint(tr!("choose another directory, such as --dir lock-review")));
    }
    for (path, (_, content)) in paths.iter().zip(files) {
        fs::create_dir_all(&args.dir).and_then(|()| fs::write(path, content)).map_err(|error| {
            let reason = describe_io_error(&error);
            CliError::input(tr!("cannot write to {path}: {reason}", path, reason))
        })?;
    }
    let mut doc = Document::default();
    doc.paragraph(match args.kind {
        Starter::Scenario => tr!("Wrote {paths}. Describe your own system in it, then review the design:", paths),
        Starter::Race => tr!("Wrote {paths}. Put your own commands into it, or try the starter as it is:", paths),
        _ => tr!("Wrote {paths}. Put your own lock into {main}, or try the starter as it is:", paths, main = paths[0]),
    });
    doc.code(&match args.kind {
        Starter::Scenario => format!("locklab compare {}", paths[0]),
        Starter::Race => format!("locklab race {}", paths[0]),
        Starter::Definition => format!("locklab review {}", paths[0]),
        _ if args.dir == Path::new(".") => "sh review.sh".to_owned(),
        // The commands in the report are relative to the adapter's directory.
        _ => format!("cd {} && sh review.sh", shlex::try_quote(&args.dir.to_string_lossy()).unwrap_or_default()),
    });
    terminal::print(&doc, language)
}
