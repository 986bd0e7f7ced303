use super::*;
use crate::test_support::{at, run};

#[test]
fn replace_with_a_stale_version_conflicts() {
    let mut server = Kubernetes::default();
    assert_eq!(run(&mut server, 0, "get lease lock"), "(nil)");
    let created = r#"["holderIdentity", "A", "resourceVersion", "1"]"#;
    assert_eq!(run(&mut server, 0, "create lease lock holderIdentity=A"), created);
    assert!(run(&mut server, 0, "create lease lock holderIdentity=B").starts_with("(error) AlreadyExists "));
    let replaced = r#"["holderIdentity", "B", "resourceVersion", "2"]"#;
    assert_eq!(run(&mut server, 1, "replace lease lock resourceVersion=1 holderIdentity=B"), replaced);
    assert!(
        run(&mut server, 1, "replace lease lock resourceVersion=1 holderIdentity=C").starts_with("(error) Conflict ")
    );
    assert_eq!(run(&mut server, 2, "get lease lock"), replaced);
}

#[test]
fn replace_without_a_version_overwrites_an_existing_lease() {
    let mut server = Kubernetes::default();
    assert!(run(&mut server, 0, "replace lease lock holderIdentity=A").starts_with("(error) NotFound "));
    run(&mut server, 0, "create lease lock holderIdentity=A");
    assert!(run(&mut server, 0, "replace lease lock holderIdentity=B").contains("\"B\""));
    assert_eq!(run(&mut server, 0, "delete lease lock"), "OK");
    assert!(run(&mut server, 0, "delete lease lock").starts_with("(error) NotFound "));
}

#[test]
fn leases_never_expire_and_record_their_write_time() {
    let mut server = Kubernetes::default();
    run(&mut server, 3, "create lease lock holderIdentity=A leaseDurationSeconds=15");
    assert!(server.expire(at(1_000)).is_empty());
    let records = server.records(&LocalClock::default(), Time(1_000_000_000));
    let record = &records["lock"];
    assert_eq!(record.expires_at, None);
    let RecordValue::Fields(fields) = &record.value else { panic!("an object has fields") };
    assert_eq!(fields["written"], "3s");
}

#[test]
fn malformed_requests_are_rejected() {
    let mut server = Kubernetes::default();
    for line in [
        "",
        "get",
        "get pod lock",
        "patch lease lock a=b",
        "create lease lock a",
        "create lease lock resourceVersion=1",
    ] {
        assert!(run(&mut server, 0, line).starts_with("(error) BadRequest "), "{line}");
    }
}
