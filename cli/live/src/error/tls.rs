//! Messages and hints for TLS errors.

use locklab_core::i18n::Text;
use locklab_core::tr;
use rustls::{CertificateError, Error};

/// Returns the cause of a failed handshake and a hint.
pub fn message_and_hint(error: &Error) -> (Text, Text) {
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
                "use a name from the certificate's subjectAltName; --insecure (Redis) and sslmode=verify-ca \
                 (PostgreSQL) skip this check",
                "请使用证书 subjectAltName 中的名称；--insecure（Redis）和 sslmode=verify-ca（PostgreSQL）可跳过此检查"
            ),
        ),
        other => (
            tr!("its certificate is invalid ({cause})", "其证书无效（{cause}）", cause = describe(other)),
            tr!(
                "the server needs an X.509 v3 certificate that is not itself a CA; for a self-signed one, --insecure \
                 (Redis) and sslmode=require (PostgreSQL) skip verification",
                "服务器需要本身不是 CA 的 X.509 v3 证书；对于自签名证书，\
                 可用 --insecure（Redis）或 sslmode=require（PostgreSQL）跳过验证"
            ),
        ),
    }
}

fn describe(error: &CertificateError) -> String {
    if let CertificateError::Other(cause) = error { cause.to_string() } else { error.to_string() }
}
