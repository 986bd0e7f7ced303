//! `locklab serve`: serves the web UI.

use std::net::IpAddr;

use clap::Args;

use crate::error::{CliError, Exit};
use crate::input::options::integer_in;
use crate::output::ReportOutput;
use crate::output::page::PageServer;

/// Arguments of `locklab serve`.
#[derive(Debug, Args)]
pub struct ServeArgs {
    /// The IP address to listen on; 0.0.0.0 lets other machines connect.
    #[arg(long, default_value = "127.0.0.1", value_name = "IP")]
    host: IpAddr,
    /// The port; 0 selects a free port.
    #[arg(long, allow_hyphen_values = true, default_value_t = 8087, value_parser = integer_in(0..=u16::MAX))]
    port: u16,
}

/// Prints the URL as the first line of stdout, then serves until the process is terminated.
pub fn serve(args: &ServeArgs) -> Result<Exit, CliError> {
    let server = PageServer::bind((args.host, args.port).into())?;
    ReportOutput::stdout().write(&format!("{}\n", server.url()))?;
    server.serve()
}
