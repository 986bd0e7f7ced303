//! TLS connections to external servers.

use std::fs;
use std::process::Command;

use locklab_live_driver::testing::{TestRedis, free_port};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd};
use tempfile::TempDir;

use super::{assert_cleans_up_after_sigkill, assert_gc_pause_matches, assert_rejected, keys, url};
use crate::support::{GC_PAUSE, locklab, locklab_with};

/// The files `ca`, `valid` and `expired` (certificates for `localhost`), their `key`, and `other-key`.
struct Certificates(TempDir);

impl Certificates {
    fn generate() -> Certificates {
        let files = Certificates(tempfile::tempdir().unwrap());
        let write = |name, pem: String| fs::write(files.path(name), pem).unwrap();
        let mut ca = CertificateParams::default();
        ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        ca.distinguished_name.push(DnType::CommonName, "Test CA");
        let ca = CertifiedIssuer::self_signed(ca, KeyPair::generate().unwrap()).unwrap();
        let key = KeyPair::generate().unwrap();
        for (name, year) in [("valid", 4000), ("expired", 2000)] {
            let mut certificate = CertificateParams::new(["localhost".to_owned()]).unwrap();
            certificate.not_after = date_time_ymd(year, 1, 1);
            write(name, certificate.signed_by(&key, &ca).unwrap().pem());
        }
        write("ca", ca.pem());
        write("key", key.serialize_pem());
        write("other-key", KeyPair::generate().unwrap().serialize_pem());
        files
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    fn shell(&self, script: &str) {
        let output = Command::new("sh").args(["-ec", script]).current_dir(self.0.path()).output().unwrap();
        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    }

    /// Starts a server that also has a TLS port, and returns it with that port's URL.
    fn start_redis(&self, certificate: &str, auth_clients: &str) -> (TestRedis, String) {
        let port = free_port().unwrap().to_string();
        let [ca, cert, key] = ["ca", certificate, "key"].map(|name| self.path(name));
        let files = ["--tls-ca-cert-file", &ca, "--tls-cert-file", &cert, "--tls-key-file", &key];
        let args = [&["--tls-port", &port, "--tls-auth-clients", auth_clients][..], &files].concat();
        (TestRedis::with_args(&args), format!("rediss://localhost:{port}"))
    }
}

#[test]
fn run_with_a_client_certificate_matches_the_simulation() {
    let files = Certificates::generate();
    let (server, url) = files.start_redis("valid", "yes");
    let [ca, cert, key] = ["ca", "valid", "key"].map(|name| files.path(name));
    let options = ["--redis", &url, "--cacert", &ca, "--cert", &cert, "--tls-key", &key];
    let report = locklab(&[&["run", GC_PAUSE, "-v", "--time-scale", "5"][..], &options].concat()).stdout;
    assert!(report.contains(" --tls-key "), "the replay command needs the key: {report}");
    assert_gc_pause_matches(&options, &[], &[server.port()]);
    assert_cleans_up_after_sigkill(&options, &[server.port()]);
}

#[test]
fn system_roots_or_insecure_replace_cacert() {
    let files = Certificates::generate();
    let (_server, url) = files.start_redis("valid", "no");
    for output in [
        locklab_with(&["doctor", "--redis", &url], &[("SSL_CERT_FILE", &files.path("ca"))], b""),
        locklab_with(&["doctor", "--redis", &url, "--insecure"], &[], b""),
    ] {
        assert_eq!(output.code, Some(0), "{}", output.stderr);
    }
}

#[test]
fn hint_for_a_ca_certificate_creates_one_that_verifies() {
    let files = Certificates::generate();
    let doctor = |certificate: &str| {
        let (_server, url) = files.start_redis(certificate, "no");
        locklab(&["doctor", "--redis", &url, "--cacert", &files.path(certificate)])
    };
    files.shell("openssl req -x509 -key key -out plain -subj /CN=localhost");
    let error = doctor("plain").stderr;
    assert!(error.contains("marked as a CA"), "{error}");
    files.shell(&error.split_once("--cacert: ").unwrap().1.replace("HOST", "localhost").replace("new.key", "key"));
    let output = doctor("new.crt");
    assert_eq!(output.code, Some(0), "{}", output.stderr);
}

#[test]
fn insecure_accepts_a_version_1_certificate() {
    let files = Certificates::generate();
    files.shell("openssl req -new -key key -subj /CN=localhost | openssl x509 -req -signkey key -out v1");
    let (_server, url) = files.start_redis("v1", "no");
    let output = locklab(&["doctor", "--redis", &url, "--insecure"]);
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    assert_eq!(locklab(&["doctor", "--redis", &url]).code, Some(3));
}

#[test]
fn each_tls_mistake_has_its_own_error() {
    let files = Certificates::generate();
    let ((server, valid), (_server, expired)) = (files.start_redis("valid", "yes"), files.start_redis("expired", "no"));
    let [ca, cert, other_key, missing] = ["ca", "valid", "other-key", "missing"].map(|name| files.path(name));
    for (url, message, hint) in [
        (expired, "has expired", "renew"),
        (valid.replace("localhost", "127.0.0.1"), "not valid for this host name", "subjectAltName"),
        (valid.clone(), "rediss://localhost", "--cert and --tls-key"),
        (format!("rediss://localhost:{}", server.port()), "did not answer the TLS handshake", "use redis://"),
    ] {
        assert_rejected(&["--redis", &url, "--cacert", &ca], 3, message, hint);
    }
    assert_rejected(&["--redis", &valid], 3, "not signed by a trusted CA", "--cacert");
    assert_rejected(&["--redis", &valid.replace("rediss", "redis")], 3, "redis://localhost", "use rediss://");
    assert_rejected(&["--redis", &url(server.port()), "--cacert", &ca], 2, "no URL uses TLS", "use rediss://");
    assert_rejected(&["--redis", &valid, "--cacert", &missing], 2, "no such file", "PEM");
    assert_rejected(&["--redis", &valid, "--cacert", &other_key], 2, "contains no certificate", "PEM");
    assert_rejected(&["--redis", &valid, "--cert", &cert, "--tls-key", &other_key], 2, "does not match", "--tls-key");
    assert!(keys(&[server.port()]).is_empty());
}
