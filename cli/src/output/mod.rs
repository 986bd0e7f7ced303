//! Renders reports and writes them to stdout or to a file.

pub mod analysis;
pub mod compare;
pub mod document;
pub mod format;
pub mod help;
pub mod note;
pub mod page;
pub mod progress;
pub mod report;
pub mod subject;
pub mod table;
pub mod terminal;

use std::env;
use std::ffi::OsString;
use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use locklab_core::i18n::Text;
use locklab_core::tr;
use tempfile::NamedTempFile;

use crate::error::{Failure, reason};
use crate::input::options::OutputArguments;

/// The destination of a report.
#[derive(Debug)]
pub enum Output {
    /// Standard output, flushed after each write.
    Standard {
        /// False after the reader has closed the pipe.
        is_open: bool,
    },
    /// A regular file, which [`Output::finish`] replaces atomically.
    File {
        /// The destination path.
        path: PathBuf,
        /// A temporary file in the same directory.
        draft: NamedTempFile,
    },
    /// A named pipe or device, which is written directly.
    Device {
        /// The path, for error messages.
        path: PathBuf,
        /// The open handle.
        device: fs::File,
    },
}

impl Output {
    /// Returns an output that writes to stdout.
    pub fn standard() -> Output {
        Output::Standard { is_open: true }
    }

    /// Opens the destination of `-o`. Call this before starting work, so that an invalid path fails early.
    pub fn new(arguments: &OutputArguments) -> Result<Output, Failure> {
        Output::to(arguments.output.as_deref())
    }

    /// Opens `path`, or stdout for `None` or `-`. Fails if the path is unwritable or is an input of the command.
    pub fn to(path: Option<&Path>) -> Result<Output, Failure> {
        let Some(path) = path.filter(|path| *path != Path::new("-")) else { return Ok(Output::standard()) };
        if is_read(path, env::args_os().skip(1)) {
            return Err(Failure::input(tr!(
                "refusing to overwrite the input file {shown}",
                "拒绝覆盖输入文件 {shown}",
                shown = path.display().to_string()
            ))
            .hint(tr!("pass a different path to -o", "请为 -o 指定其他路径")));
        }
        Output::open(path).map_err(|error| unwritable(path, &error))
    }

    fn open(path: &Path) -> io::Result<Output> {
        // Replace the target of a symlink, not the link itself.
        let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        match fs::metadata(&path) {
            Ok(data) if data.is_dir() => Err(io::Error::from(ErrorKind::IsADirectory)),
            Ok(data) if !data.is_file() => {
                let device = OpenOptions::new().write(true).open(&path)?;
                Ok(Output::Device { path, device })
            }
            _ => {
                let folder = path.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."));
                let draft = draft(folder)?;
                Ok(Output::File { path, draft })
            }
        }
    }

    /// Writes text, keeping ANSI styles only on a terminal. A broken pipe on stdout is not an error.
    pub fn write(&mut self, text: &str) -> Result<(), Failure> {
        match self {
            Output::Standard { is_open: false } => Ok(()),
            Output::Standard { is_open } => {
                let mut stdout = anstream::stdout();
                match stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush()) {
                    Err(error) if error.kind() == ErrorKind::BrokenPipe => {
                        *is_open = false;
                        Ok(())
                    }
                    result => result.map_err(|error| unwritable_standard(&error)),
                }
            }
            Output::File { path, draft } => plain(draft, text).map_err(|error| unwritable(path, &error)),
            Output::Device { path, device } => plain(device, text).map_err(|error| unwritable(path, &error)),
        }
    }

    /// Flushes the output and moves the temporary file into place.
    pub fn finish(self) -> Result<(), Failure> {
        match self {
            Output::Standard { .. } => Ok(()),
            Output::Device { path, mut device } => device.flush().map_err(|error| unwritable(&path, &error)),
            Output::File { path, mut draft } => {
                draft.flush().map_err(|error| unwritable(&path, &error))?;
                draft.persist(&path).map(drop).map_err(|error| unwritable(&path, &error.error))
            }
        }
    }
}

/// Returns whether any argument other than `-o` refers to `path`, directly or as a glob pattern.
fn is_read(path: &Path, arguments: impl Iterator<Item = OsString>) -> bool {
    let Ok(wanted) = fs::canonicalize(path) else { return false };
    let mut is_output = false;
    arguments.into_iter().any(|argument| {
        let text = argument.to_string_lossy();
        let names_output = std::mem::replace(&mut is_output, matches!(&*text, "-o" | "--output"));
        let file = text.split_once('=').filter(|(option, _)| option.starts_with("--")).map_or(&*text, |(_, file)| file);
        !names_output && !text.starts_with("--output=") && names(file, &wanted)
    })
}

fn names(argument: &str, wanted: &Path) -> bool {
    let is_wanted = |file: &Path| fs::canonicalize(file).is_ok_and(|file| file == wanted);
    is_wanted(Path::new(argument))
        || glob::glob(argument).is_ok_and(|files| files.flatten().any(|file| is_wanted(&file)))
}

/// Creates a temporary file whose permissions follow the umask. The `tempfile` default is 0600.
#[cfg(unix)]
fn draft(folder: &Path) -> io::Result<NamedTempFile> {
    use std::os::unix::fs::PermissionsExt;
    let permissions = fs::Permissions::from_mode(0o666);
    tempfile::Builder::new().prefix(".locklab-").permissions(permissions).tempfile_in(folder)
}

#[cfg(not(unix))]
fn draft(folder: &Path) -> io::Result<NamedTempFile> {
    tempfile::Builder::new().prefix(".locklab-").tempfile_in(folder)
}

fn plain(mut to: impl Write, text: &str) -> io::Result<()> {
    to.write_all(anstream::adapter::strip_str(text).to_string().as_bytes())
}

fn unwritable(path: &Path, error: &io::Error) -> Failure {
    let shown = path.display().to_string();
    let failure = refused(Text::same(shown.as_str()), error);
    match error.kind() {
        ErrorKind::NotFound => failure.hint(tr!("create the parent directory first", "请先创建父目录")),
        ErrorKind::IsADirectory => failure.hint(tr!(
            "specify a file, such as {shown}/report.txt",
            "请指定文件，例如 {shown}/report.txt",
            shown
        )),
        ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => {
            failure.hint(tr!("choose a writable directory", "请选择可写的目录"))
        }
        _ => failure,
    }
}

fn unwritable_standard(error: &io::Error) -> Failure {
    refused(Text::same("stdout"), error)
}

fn refused(shown: Text, error: &io::Error) -> Failure {
    let failure = Failure::input(tr!(
        "cannot write to {shown}: {reason}",
        "无法写入 {shown}：{reason}",
        shown,
        reason = reason(error)
    ));
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            failure.hint(tr!("free some space or use another disk", "请释放空间或改用其他磁盘"))
        }
        _ => failure,
    }
}
//@ Standard Stdout, standard stdout, Output.to create, plain.to writer, draft temp_file, shown label, is_read is_input, wanted target, is_wanted is_target, names refers_to, names_output is_output_path, is_output after_output_flag, plain write_plain, folder directory, data metadata, unwritable file_error, unwritable_standard stdout_error, refused write_error, failure cli_error, arguments args
