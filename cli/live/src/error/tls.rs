//! Messages and hints for TLS errors.

use locklab_core::i18n::Text;
use locklab_core::tr;
use rustls::{CertificateError, Error};

use super::{LiveError, LiveErrorKind};

const SELF_SIGN_COMMAND: &str = "openssl req -x509 -newkey rsa:2048 -nodes -keyout new.key -out new.crt -subj /CN=HOST \
                                 -addext subjectAltName=DNS:HOST -addext basicConstraints=critical,CA:FALSE";

pub(super) fn handshake_failed(server: &str, error: &Error) -> LiveError {
    let (cause, hint) = cause_and_hint(error);
    let message =
        tr!("TLS connection to {server} failed: {cause}", "与 {server} 的 TLS 连接失败：{cause}", server, cause);
    LiveError::new(LiveErrorKind::Other, message).with_hint(hint)
}

fn cause_and_hint(error: &Error) -> (Text, Text) {
    match error {
        Error::InvalidCertificate(error) => certificate(error),
        Error::HandshakeNotComplete | Error::InvalidMessage(_) => (
            tr!("the server did not answer the TLS handshake", "服务器没有响应 TLS 握手"),
            tr!(
                "if this is a plaintext port, use redis:// or sslmode=disable; \
                 otherwise check that the server is running",
                "如果这是明文端口，请使用 redis:// 或 sslmode=disable；否则请检查服务器是否正常运行"
            ),
        ),
        Error::AlertReceived(alert) => (
            tr!(
                "the server rejected the handshake ({alert})",
                "服务器拒绝了握手（{alert}）",
                alert = format!("{alert:?}")
            ),
            client_certificate_hint(),
        ),
        other => (
            Text::same(other.to_string()),
            tr!("check that the server supports TLS 1.2 or 1.3", "请检查服务器是否支持 TLS 1.2 或 1.3"),
        ),
    }
}

pub fn client_certificate_hint() -> Text {
    tr!(
        "if the server requires a client certificate, pass one that it trusts with --cert and --key",
        "如果服务器要求客户端证书，请用 --cert 和 --key 提供它信任的证书"
    )
}

fn certificate(error: &CertificateError) -> (Text, Text) {
    let renew = || tr!("renew the certificate, or check this machine's clock", "请更新证书，或检查本机时钟");
    match error {
        CertificateError::UnknownIssuer | CertificateError::BadSignature => (
            tr!("its certificate is not signed by a trusted CA", "其证书不是由受信任的 CA 签发的"),
            tr!("pass the CA's certificate with --cacert FILE", "请用 --cacert 文件 指定 CA 证书"),
        ),
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
            (tr!("its certificate has expired", "其证书已过期"), renew())
        }
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            (tr!("its certificate is not valid yet", "其证书尚未生效"), renew())
        }
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => (
            tr!("its certificate is not valid for this host name", "其证书与该主机名不匹配"),
            tr!(
                "use a name from the certificate's subjectAltName (its CN is ignored); --insecure (Redis) and \
                 sslmode=verify-ca (PostgreSQL) skip this check",
                "请使用证书 subjectAltName 中的名称（CN 会被忽略）；\
                 --insecure（Redis）和 sslmode=verify-ca（PostgreSQL）可跳过此检查"
            ),
        ),
        other => (
            unusable_certificate(other),
            tr!(
                "the server needs an X.509 v3 certificate with a subjectAltName and CA:FALSE; --insecure (Redis) and \
                 sslmode=require without a CA (PostgreSQL) skip verification. To make one that also works as \
                 --cacert: {command}",
                "服务器需要带 subjectAltName 和 CA:FALSE 的 X.509 v3 证书；--insecure（Redis）和不指定 CA 的 \
                 sslmode=require（PostgreSQL）可跳过验证。生成可同时用作 --cacert 的证书：{command}",
                command = SELF_SIGN_COMMAND.to_owned()
            ),
        ),
    }
}

/// Describes a server or client certificate that rustls rejects, although OpenSSL may accept it.
pub fn unusable_certificate(error: &CertificateError) -> Text {
    let cause = if let CertificateError::Other(cause) = error { cause.to_string() } else { error.to_string() };
    match cause.as_str() {
        "CaUsedAsEndEntity" => tr!(
            "its certificate is marked as a CA, which is the default of openssl req -x509",
            "其证书被标记为 CA（openssl req -x509 的默认行为）"
        ),
        "UnsupportedCertVersion" => tr!(
            "its certificate is X.509 v1, as created by openssl x509 -req without -extfile",
            "其证书是 X.509 v1（openssl x509 -req 不带 -extfile 时会生成这种证书）"
        ),
        _ => tr!("its certificate is invalid ({cause})", "其证书无效（{cause}）", cause),
    }
}
