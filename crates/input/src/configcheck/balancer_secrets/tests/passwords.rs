//! A generated password is replaced as a whole, whatever characters it has and however the file quotes it.

use super::*;

/// Half of its characters are punctuation, so that most of its words are short.
const PASSWORD: &str = r"([a-zA-Z0-9]{1,3}[ -/:-@\[-`{-~é]{1,3}){4,6}[a-zA-Z0-9]?";

fn escaped(text: &str, marks: &str) -> String {
    text.chars()
        .flat_map(|letter| marks.contains(letter).then_some('\\').into_iter().chain([letter]))
        .collect()
}

/// The three ways in which HAProxy quotes a word.
fn haproxy_words(text: &str) -> [String; 3] {
    [
        format!("'{}'", text.replace('\'', r"'\''")),
        format!("\"{}\"", escaped(text, "\\\"$")),
        escaped(text, "\\\"' #"),
    ]
}

fn nginx_words(text: &str) -> [String; 2] {
    ['"', '\''].map(|quote| format!("{quote}{}{quote}", escaped(text, "\\\"'")))
}

/// Each line has a word at `¶`, which holds the password at its `§`. The copy must have one stand-in there,
/// the same in all lines, and nothing else of the password.
fn check_lines(
    replace: Replace,
    head: &str,
    lines: &[(&str, &str, &str)],
    quoted: impl Fn(&str) -> String,
) -> Result<(), TestCaseError> {
    let file = |fill: &dyn Fn(&str, &str) -> String| {
        let line =
            |(line, word, password): &(&str, &str, &str)| line.replace('¶', &fill(word, password)) + "\n";
        head.to_owned() + &lines.iter().map(line).collect::<String>()
    };
    let original = file(&|word, password| quoted(&word.replace('§', password)));
    let (text, _) = copy(replace, &original);
    let bare = |text: &str| text.replace(['"', '\'', '\\'], "");
    let expected = file(&|word, _| word.replace('§', "stand-in-secret-001"));
    prop_assert_eq!(bare(&text), bare(&expected), "{}", original);
    prop_assert_eq!(&copy(replace, &text).0, &text);
    Ok(())
}

proptest! {
    #![proptest_config(Config {
        cases: 64,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 0,
        ..Config::default()
    })]

    #[test]
    fn haproxy_shows_no_part_of_a_password(password in PASSWORD, quoting in 0..3_usize) {
        let in_format = password.replace('%', "%%");
        let in_call = format!("\"{}\"", escaped(&password, "\\\""));
        let in_regex = escaped(&password, r"\^$.*+?()[]{}|/");
        let lines = [
            ("http-request set-header X-Gate ¶", "§", &*in_format),
            ("http-request add-header Authorization ¶", "Bearer §", &in_format),
            ("http-request set-header X-Gate ¶", "%[str(§),base64]", &in_call),
            ("http-check send hdr X-Gate ¶", "§", &in_format),
            ("http-request set-var(txn.gate) ¶", "str(§)", &in_call),
            ("http-request set-var-fmt(txn.gate) ¶", "§", &in_format),
            ("acl known hdr(X-Gate) -m str ¶", "§", &password),
            ("acl known hdr_reg(X-Gate) ¶", "^§$", &in_regex),
            ("http-request deny unless { var(txn.gate) -m str ¶ }", "§", &password),
            ("option httpchk GET ¶", r"/ HTTP/1.1\r\nX-Gate: §\r\n", &password),
            ("http-check expect string ¶", "§", &password),
            ("user alice insecure-password ¶", "§", &password),
            ("setenv GATE ¶", "§", &password),
            ("server a 10.0.0.1:8200 cookie ¶", "§", &password),
        ];
        let quoted = |word: &str| haproxy_words(word)[quoting].clone();
        check_lines(HAPROXY, "listen v\n", &lines, quoted)?;
        for (line, word, expected) in [
            ("redirect location", "https://user:§@sso.example.com/", "https://§@sso.example.com/"),
            ("stats auth", "admin:§", "§:§"),
        ] {
            let word = quoted(&word.replace('§', &password));
            let text = copy(HAPROXY, &format!("listen v\n{line} {word}")).0.replace(['"', '\''], "");
            let expected = format!("listen v\n{line} {expected}");
            prop_assert_eq!(stand_ins::STAND_IN.replace_all(&text, "§"), expected, "{}", word);
        }
    }

    #[test]
    fn nginx_shows_no_part_of_a_password(password in PASSWORD, quoting in 0..2_usize) {
        let in_regex = escaped(&password, r"\^$.*+?()[]{}|/");
        let lines = [
            ("proxy_set_header X-Gate ¶;", "§", &*password),
            ("proxy_set_header Authorization ¶;", "Basic §", &password),
            ("add_header X-Gate ¶ always;", "§", &password),
            ("set $gate ¶;", "§", &password),
            ("if ($http_x_gate != ¶) { return 403; }", "§", &password),
            ("if ($http_x_gate ~ ¶) { return 403; }", "^§$", &in_regex),
            ("map $http_x_gate $known { ¶ ¶; }", "§", &password),
            ("auth_basic ¶;", "§", &password),
        ];
        check_lines(NGINX, "", &lines, |word| nginx_words(word)[quoting].clone())?;
    }
}
