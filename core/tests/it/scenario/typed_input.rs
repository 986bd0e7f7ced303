//! A scenario or a lock definition as people type it gives the clean file's result, or an error that names the cause.

use locklab_core::api::{LoadedScenario, ScenarioSource};
use locklab_core::locks::dsl::Definition;
use locklab_core::locks::{self, Range};
use locklab_core::scenario::{Scenario, library, parse_custom_lock, set};

use crate::support::scenario;

const LAST_ITEM: &str = include_str!("../../../../docs/examples/last-item.toml");

const LOCK: &str = "\
acquire:
    SET {key} {token} NX EX {ttl_s} -> OK: next, nil: retry
release:
    GET {key} -> {token}: next, *: lost
    DEL {key}
";

fn with(settings: &[&str]) -> String {
    settings.iter().fold(LAST_ITEM.to_owned(), |text, setting| set(&text, setting).expect("the key exists"))
}

/// Returns the message and the hint of the only error.
fn only_error(text: &str) -> String {
    let errors = Scenario::parse("typed", text).expect_err(text);
    let [error] = &errors.diagnostics[..] else { panic!("expected one error:\n{errors}") };
    format!("{}; {}", error.message.english(), error.hint.clone().unwrap_or_default().english())
}

#[test]
fn every_built_in_scenario_means_the_same_with_its_values_in_uppercase() {
    const FREE_TEXT: &str = "title question takeaway source skip_live unit definition command evict key keys name \
                             cells states process operation";
    for built_in in library::all().iter().map(|it| it.scenario()).filter(|it| it.lock.definition.is_none()) {
        let clean = built_in.to_toml();
        let is_free = |line: &&str| FREE_TEXT.split(' ').any(|key| line.split([' ', '.']).next() == Some(key));
        let named = clean.lines().filter(is_free).filter(|line| line.len() < 80 && !line.starts_with("title"));
        let mut names = Vec::from_iter(named.flat_map(|line| line.split('"').skip(1).step_by(2)).map(str::to_owned));
        names.extend(built_in.clients.iter().map(|client| client.name.to_string()));
        let shout = |word: &str| {
            let name = word.trim_end_matches([' ', '.', '=']);
            let is_users = names.iter().any(|it| name == it || name.starts_with(&format!("{it}-")));
            if is_users { word.to_owned() } else { word.to_uppercase() }
        };
        let line = |line: &str| {
            let piece = |(index, text): (usize, &str)| match index % 2 {
                1 if !is_free(&line) => text.split_inclusive([' ', '.', '=']).map(shout).collect(),
                _ => text.to_owned(),
            };
            Vec::from_iter(line.split('"').enumerate().map(piece)).join("\"")
        };
        let typed = Vec::from_iter(clean.lines().map(line)).join("\n");
        assert_ne!(typed.trim(), clean.trim());
        assert_eq!(scenario(&built_in.name, &typed).to_toml(), clean);
    }
}

#[test]
fn letter_case_plays_no_part_in_a_value() {
    let typed = include_str!("../data/typed/letter-case.toml");
    let clean = typed.to_lowercase().replace("orders", "Orders").replace("\"a\"", "\"A\"");
    assert_eq!(scenario("typed", typed), scenario("typed", &clean));
    for settings in [
        &["sort_keys=True", "wait=Forever", "ttl=1 Minute", "ruled_out=Fencing", "network.loss=5PPM"][..],
        &["TTL=30S", "Resource.Guard=Version", "Fault.1.For=3s", "Work=1s"],
        &["key=lock:{Client}:{STOCK}", "resource.kind=Stock", "operation=buy:{CLIENT}"],
        &["keys=['a:{Cell}']", "steps=['LOCK a:{CELL} TTL=5S', 'Read Stock', 'Atomic Unchecked', 'Unlock a:{Cell}']"],
        &["fault=[{ slow = 'Third-Party', by = '1S', at = 'Redis.Executed Set' }]"],
    ] {
        let clean = Vec::from_iter(settings.iter().map(|setting| setting.to_lowercase()));
        let clean = with(&Vec::from_iter(clean.iter().map(String::as_str)));
        assert_eq!(scenario("typed", &with(settings)), scenario("typed", &clean));
    }
    for parameter in locks::all_specs().iter().flat_map(|spec| &spec.parameters) {
        let Range::Keyword(keywords) = parameter.range else { continue };
        assert!(keywords.iter().all(|keyword| *keyword == keyword.to_lowercase()), "{}", parameter.name);
    }
}

#[test]
fn a_name_of_the_user_s_keeps_its_case_and_comes_first() {
    let text = "title = 't'
        lock = { kind = 'token-lua', keys = ['Shared', '{Client}'] }
        resource = { name = 'Client' }
        client = [{ name = 'Redis', steps = ['lock Shared', 'lock {Client}', 'read Client'] }]
        fault = [{ crash = 'Redis', at = 'Redis.read' }]";
    let written = scenario("typed", text).to_toml();
    assert!(["lock Shared", "lock {Client}", "crash = \"Redis\""].iter().all(|it| written.contains(it)), "{written}");
    assert!(only_error(&with(&["fault.1.pause=a"])).contains("unknown client"));
}

#[test]
fn a_mistake_in_a_scenario_gets_one_error_with_its_cause() {
    for (from, to, cause) in [
        ("\"10s\"", "“10s”", "curly quotes"),
        ("\"10s\"", "\"10s”", "curly quotes"),
        ("\"10s\"", "\"“10s”\"", "curly quotes"),
        ("ttl  =", "ttl  ＝", "use ASCII `=`"),
        ("ttl  =", "ttl\u{3000}=", "full-width space"),
        ("\"10s\"", "\"10s\";", "delete this `;`"),
        ("\"10s\"", "\"10s\", # lease", "delete this `,`"),
        ("\"10s\"", "\"10s\"；", "delete this `；`"),
        ("\"10s\"", "\"10s\"，", "delete this `，`"),
        ("initial = 1", "initial = 1;", "delete this `;`"),
        ("\"10s\"", "\"10s\" // it's the lease", "`//` does not start a comment"),
        ("[lock]", "// 锁，十秒\n[lock]", "`//` does not start a comment"),
        ("ttl  =", "ttl:", "write `=`"),
        ("ttl  = ", "ttl：", "write `=`"),
        ("ttl  =", "ttl\u{a0}=", "U+00A0"),
        ("10s", "３s", "full-width letter or digit; use ASCII `3`"),
        ("\"token-lua\"", "http://a", "needs quotes"),
        ("[lock]", "【lock】", "use ASCII `[`"),
        ("A.read", "A。read", "use ASCII `.`"),
        ("title", "```toml\ntitle", "Markdown fence"),
        ("\"token-lua\"", "token-lua", "needs quotes; write \"token-lua\""),
        ("\"token-lua\"", "none # no lock", "needs quotes; write \"none\""),
        ("\"10s\"", "10s", "needs quotes; write \"10s\""),
        ("\"A.read\"", "A.read + 1s", "needs quotes; write \"A.read + 1s\""),
        ("[lock]", "[lock]\nsort_keys = True", "`true` in lowercase"),
        ("[[client]]", "[client]", "write `[[client]]`"),
        ("[[fault]]", "[resource]\n[[fault]]", "write `[[resource]]`"),
        ("A.read", "A.locked", "did you mean \"acquired\""),
        ("A.read", "A.Unlocked", "did you mean \"released\""),
        ("[lock]", "[expect]\nevents = ['A.locked']\n[lock]", "did you mean \"acquired\""),
    ] {
        let error = only_error(&LAST_ITEM.replace(from, to));
        assert!(error.contains(cause), "{to}: {error}");
    }
    assert!(only_error(&with(&["pasue=3s"])).ends_with("did you mean \"pause\"?"));
    assert!(only_error(&with(&["gaurd=version"])).contains("did you mean \"guard\""));
    assert!(only_error(include_str!("../data/typed/typo-with-inline-definition.toml")).contains("write \"10s\""));
    assert!(only_error(LOCK).contains("found a lock definition"));
    let errors = Scenario::parse("typed", include_str!("../data/typed/chinese-punctuation.toml")).unwrap_err();
    let messages = Vec::from_iter(errors.diagnostics.iter().map(|error| error.message.english()));
    assert_eq!(messages, ["curly quotes; use straight ones, as in \"30s\"", "full-width punctuation; use ASCII `,`"]);
}

#[test]
fn utf16_without_a_byte_order_mark_is_named() {
    let utf16 = |text: &str| String::from_utf8(text.encode_utf16().flat_map(u16::to_le_bytes).collect()).unwrap();
    assert!(only_error(&utf16(LAST_ITEM)).contains("UTF-16"));
    let errors = parse_custom_lock("typed.lock", "typed", &utf16(LOCK)).unwrap_err();
    assert!(matches!(&errors.diagnostics[..], [error] if error.message.english().contains("UTF-16")), "{errors}");
}

#[test]
fn free_text_can_have_any_punctuation() {
    let text = LAST_ITEM.replace("\"Two buyers, one item\"", "\"“两人”，一件\" # ‘注’：\ntakeaway = '''\n```\n'''");
    scenario("typed", &text);
    assert!(only_error(&text.replace("\"10s\"", "10s # “十秒”")).contains("needs quotes"));
}

#[test]
fn a_key_that_looks_like_a_placeholder_is_not_a_constant() {
    for key in ["｛client｝", "<client>", "%s", "%d", "%1$s", "%(id)s", "$id", "#{id}", "${id}", "{}", "{{client}}"]
        .into_iter()
        .chain(["【client】", "#userId", "[client]", "（client）", "%CLIENT%", "%CELL%", "%ld", "@id", "a(user_id)"])
        .chain(["?", "？", "?:{client}", "user_?"])
    {
        for setting in [format!("key='lock:{key}'"), format!("keys=['lock:{key}']")] {
            let errors = Scenario::parse("typed", &with(&[&setting])).expect_err(key);
            assert!(errors.to_string().contains("placeholder"), "{errors}");
            assert!(!errors.to_string().contains("full-width"), "{errors}");
        }
    }
    assert!(!scenario("typed", &with(&["key='lock:${client}'"])).lock.keys[0].is_literal());
    for key in ["订单：1", "a%2d%d0", "Outer$Inner", "order#{cell}", "{{shop}}:a", "a<b", "100%", "lock::id", "why?"]
    {
        scenario("typed", &with(&[&format!("key='{key}'")]));
    }
    for (key, sent) in ["order#1", "a--b", "http://a/b?c=d", "a::b||c", "{{userId}}", "a:%E8%AE", r"App\Job"]
        .map(|key| (key, key.replace("{{", "{").replace("}}", "}")))
        .into_iter()
        .chain([
            (r"a:\[id]:\%s", "a:[id]:%s".into()),
            (r"a:\?", "a:?".into()),
            ("订单:{ client }", "订单:A".into()),
            ("[{client}]", "[A]".into()),
        ])
    {
        let typed = scenario("typed", &with(&[&format!("key='{key}'")]));
        assert_eq!(typed.expanded_keys()[0].to_string(), sent);
        assert_eq!(scenario("typed", &typed.to_toml()).lock.keys, typed.lock.keys);
    }
}

#[test]
fn the_hint_for_an_unknown_placeholder_leads_to_a_key_for_each_user() {
    let error = only_error(&with(&["key=lock:{userId}"]));
    assert!(error.contains("`name = \"userId\"`") && error.contains("one key for all requests"), "{error}");
    assert!(error.contains("write `{client}`"), "{error}");
    assert!(!scenario("typed", &with(&["key=lock:{userId}", "resource.name=userId"])).lock.keys[0].is_literal());
}

#[test]
fn a_run_says_that_a_stock_without_initial_is_empty() {
    for (setting, is_said) in [("initial=", true), ("initial=0", false), ("initial=1", false)] {
        let loaded =
            LoadedScenario::new(&ScenarioSource::new("typed", &with(&[setting])), Vec::new(), &[""; 0]).unwrap();
        let result = loaded.run(&loaded.lock("token-lua").unwrap(), loaded.choices(None)).unwrap();
        let clauses = &result.checked().expect("the lock can run").assumptions;
        assert_eq!(clauses.iter().any(|clause| clause.english().contains("the stock is 0")), is_said, "{setting}");
    }
}

#[test]
fn a_client_is_partitioned_from_servers_that_the_file_does_not_state() {
    let text = include_str!("../data/typed/partition-default-needs-servers-table.toml");
    assert_eq!(scenario("typed", text), scenario("typed", &format!("{text}\nfrom = 'redis'")));
}

#[test]
fn letter_case_plays_no_part_in_a_definition() {
    let clean = "\
parameters:
    set = 1
acquire:
    ok:
    once tries = 0
    fence = INCR {key}:Fence -> error NOSCRIPT | timeout: goto ok, *: next # Keep {KEY}
    if {now_ms + 1} < {fence}: release then retry
    MULTI
    SET {key} Nil nx px {ttl_ms} -> QUEUED: next
    EXEC -> [OK] | [\"ok\"] | nil: next
    done
shared release, if acquired:
    DEL {key}
release:
    EVAL @get 1 {key}
renew every {ttl}/3, until expiry:
    PEXPIRE {key} {ttl_ms}
holder:
    lease = get field Value value {token} in seconds
script get:
    return {KEY}
";
    let typed = "\
Parameters:
    set = 1
ACQUIRE:
    ok:
    Once tries = 0
    Fence = incr {KEY}:Fence -> Error noscript | TIMEOUT: GOTO ok, *: Next # Keep {KEY}
    IF {NOW_MS + 1} < {FENCE}: Release Then Retry
    multi
    Set {Key} Nil nx px {TTL_ms} -> queued: NEXT
    exec -> [ok] | [\"ok\"] | NIL: next
    DONE
Shared Release, If Acquired:
    del {key}
Release:
    eval @get 1 {key}
Renew Every {TTL}/3, Until Expiry:
    pexpire {key} {ttl_ms}
Holder:
    Lease = get FIELD Value VALUE {Token} IN Seconds
Script get:
    return {KEY}
";
    assert_eq!(&*Definition::parse(typed).unwrap().text, clean);
}

#[test]
fn the_standard_letter_case_changes_no_built_in_definition() {
    for spec in locks::all_specs() {
        assert!(Definition::parse(&spec.source).ok().is_none_or(|it| it.text == spec.source), "{}", spec.name);
    }
}

#[test]
fn a_mistake_in_a_definition_gets_one_error_with_its_cause() {
    for (from, to, cause) in [
        ("DEL {key}", "DEL {key};", "trailing `;`"),
        ("DEL {key}", "DEL \"{key}\";", "trailing `;`"),
        ("DEL {key}", "DEL {key}；", "trailing `；`"),
        ("nil: retry", "nil: retry；", "semicolon; delete it"),
        ("DEL {key}", "DEL {key}# remove", "comment only after a space"),
        ("DEL {key}", "DEL {key}#释放锁", "comment only after a space"),
        ("{ttl_s}", "{ttl_s}#lease", "comment only after a space"),
        ("DEL {key}", "DEL `{key}`", "would be part of the key"),
        ("DEL {key}", "DEL KEYS[1]", "`[` would be part of the key"),
        ("DEL {key}", "DEL <lock key>", "`<` would be part of the key"),
        ("DEL {key}", "DEL [key]", "`[` would be part of the key"),
        ("DEL {key}", "DEL %KEY%", "`%` would be part of the key"),
        ("DEL {key}", "DEL :key", "`:` would be part of the key"),
        ("DEL {key}", "DEL {key}.", "`.` would be part of the key"),
        ("DEL {key}", "DEL {key}\u{200b}", "U+200B"),
        ("DEL {key}", "DEL $KEY", "such as `{key}`"),
        ("DEL {key}", "DEL %s", "such as `{key}`, `{token}`"),
        ("{token} NX", "｛token｝ NX", "such as `{token}`"),
        ("DEL {key}", "DEL {key} // remove it", "`//` does not start a comment"),
        ("DEL {key}", "// remove it", "`//` does not start a comment"),
        ("DEL {key}", "DEL {key} -- remove it", "`--` does not start a comment"),
        ("DEL {key}", "DEL “{key}”", "curly quotes"),
        ("DEL {key}", "DEL ｛key｝", "`｛key｝` is not a placeholder"),
        ("DEL {key}", "DEL ${key}", "`${key}` is not a placeholder"),
        ("DEL {key}", "DEL #{key}", "`#{key}` is not a placeholder"),
        ("DEL {key}", "DEL {{key}}", "`{{key}}` is not a placeholder"),
        ("{token} NX", "<token> NX", "`<token>` is not a placeholder"),
        ("{token} NX", "\"owner %s\" NX", "`%s` is not a placeholder"),
        ("SET {key}", "SET {key},", "trailing `,`"),
        ("{token}: next", "\"$token\": next", "`$token` is not a placeholder"),
        ("nil: retry", "nil: retry;", "trailing `;`"),
        ("nil: retry", "nil: retry // wait", "`//` does not start a comment"),
        ("-> OK", "－＞ OK", "use ASCII `-`"),
        ("release:", "release， if acquired:", "use ASCII `,`"),
        ("acquire:", "Here it is:\n```text\nacquire:", "Markdown fence"),
    ] {
        let errors = parse_custom_lock("typed.lock", "typed", &LOCK.replace(from, to)).expect_err(to);
        let [error] = &errors.diagnostics[..] else { panic!("expected one error:\n{errors}") };
        assert!(error.message.english().contains(cause), "{errors}");
    }
}

#[test]
fn lua_sql_strings_and_comments_keep_their_punctuation() {
    for line in [
        "DEL {key} # “a”; // b，%s",
        "PUBLISH 订单：{key} \"done; “ok” // ，\"",
        "SET {key} {token}#{now_ms} GET",
        "SET {key} http://host/a%2d",
        "DEL {{{key}}}",
        "DEL 订单:{client} 订单：{key} http://a/{key} /a/{key} a--b order#1 {key}#{client}",
        r#"DEL "{key}#释放锁" "[key]" ":key" "{key}." "KEYS[1]" "%KEY%""#,
        r#"SET {key} "\%s \<token> \{key\}""#,
        "EVAL \"return string.format('%s', KEYS[1]);\" 1 {key}",
        "EVAL @drop 1 {key}\nscript drop:\n    return string.format('%d', 1); -- “one”",
    ] {
        let text = LOCK.replace("DEL {key}", line);
        parse_custom_lock("typed.lock", "typed", &text).unwrap_or_else(|errors| panic!("{errors}"));
    }
    let sql = "acquire:\n insert INTO claims (name, claimed_by) VALUES ('{key}', '甲， 乙'); -> 1: next\nrelease:\n";
    parse_custom_lock("typed.lock", "typed", sql).unwrap_or_else(|errors| panic!("{errors}"));
    for (key, cause) in [("'%s'", "not a placeholder"), ("‘{key}’", "curly quotes")] {
        let errors = parse_custom_lock("typed.lock", "typed", &sql.replace("'{key}'", key)).expect_err(key);
        assert!(errors.to_string().contains(cause), "{errors}");
    }
}
