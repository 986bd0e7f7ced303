//! Parses the URL of an external server, without ever quoting its password.

use locklab_core::i18n::Text;
use locklab_core::tr;
use url::{Position, Url};

use crate::error::LiveError;

/// The reason that a server URL was rejected.
#[derive(Debug)]
pub enum UrlError {
    /// The message of the `url` or `redis` crate.
    Syntax(String),
    /// The password seems to contain a reserved character.
    Unescaped,
    WrongScheme(String),
    MissingScheme,
    UnknownParameter(String),
}

impl UrlError {
    /// Describes the problem together with the `syntax` of a valid URL.
    pub fn expecting(&self, syntax: Text) -> LiveError {
        let problem = match self {
            UrlError::Syntax(error) => Text::same(error),
            UrlError::Unescaped => tr!("unexpected text after the address"),
            UrlError::WrongScheme(scheme) => tr!("unsupported scheme {scheme}://", scheme),
            UrlError::MissingScheme => tr!("missing scheme"),
            UrlError::UnknownParameter(name) => tr!("unsupported parameter {name}", name),
        };
        let hint = matches!(self, UrlError::Syntax(_) | UrlError::Unescaped).then(|| {
            tr!("percent-encode special characters in a password, such as %2F for /, %23 for # and %40 for @")
        });
        LiveError::invalid_input(tr!("invalid server URL: {problem}; expected {syntax}", problem, syntax))
            .with_hint(hint)
    }
}

/// Parses a URL. Rejects an `@` after the host, because errors could then quote part of an unescaped password.
pub fn parse_url(text: &str) -> Result<Url, UrlError> {
    if !text.contains(":/") {
        return Err(UrlError::MissingScheme);
    }
    let url = Url::parse(text).map_err(|error| UrlError::Syntax(error.to_string()))?;
    if url.has_host() && url[Position::BeforePath..].contains('@') {
        return Err(UrlError::Unescaped);
    }
    Ok(url)
}
