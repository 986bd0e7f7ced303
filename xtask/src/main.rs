//! `cargo xtask`: development tasks such as testing, building the web page and benchmarking.

mod dist;
mod flags;
mod libraries;
mod messages;
mod setup;
mod tasks;
mod test;
mod tidy;
mod tree;
mod violation;
mod web;
mod workspace;

use crate::flags::{Xtask, XtaskCmd};

fn main() -> anyhow::Result<()> {
    workspace::restart_without_package_variables()?;
    let shell = &workspace::shell()?;
    match Xtask::from_env_or_exit().subcommand {
        XtaskCmd::Test(flags) => test::run(shell, &flags),
        XtaskCmd::Tidy(_) => tidy::run(),
        XtaskCmd::Messages(_) => messages::update(),
        XtaskCmd::Bless(_) => tasks::bless(shell),
        XtaskCmd::Web(_) => web::build(shell),
        XtaskCmd::Install(_) => dist::install(shell),
        XtaskCmd::Dist(_) => dist::build(shell),
        XtaskCmd::Serve(flags) => web::serve(shell, flags.port),
        XtaskCmd::Screenshots(flags) => tasks::screenshots(shell, &flags),
        XtaskCmd::Libraries(flags) => libraries::run(shell, &flags),
        XtaskCmd::Corpus(_) => tasks::corpus(shell),
        XtaskCmd::Fuzz(flags) => tasks::fuzz(shell, &flags),
        XtaskCmd::Bench(flags) => tasks::bench(shell, &flags),
    }
}
