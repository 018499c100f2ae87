//! Scripts, and the commands and files that follow from them.

use super::*;
use crate::intake::Source;
use proptest::prelude::*;

fn after(script: &str) -> Shell<'static> {
    let mut shell = Shell::default();
    shell.run(&Source::whole("a.sh".into(), script));
    shell
}

#[test]
fn only_the_commands_that_are_reached_count() {
    for (script, expected) in [
        ("\u{feff}A='x y'\r\nsudo -u a run $A \"${B:-b}\" \\\n c 2>&1 # no", "run x y b c"),
        ("f() { local A=2; run $1; }\ng() { never; }\nA=1; f x; run $A", "run x, run 1"),
        ("A=no; if [ $A = yes ]; then a; elif [[ -n $A && $A == n* ]]; then b; else c; fi; d", "b, d"),
        ("A=abcd; a ${A:1:2} ${A:3} ${A:-1} ${B:0:1}", "a bc d abcd ${unknown}"),
        ("a; exit 0; b", "a"),
        ("set -- server; [ ${1:0:1} = - ] && set -- b; exec a \"$@\"; c", "a server"),
        ("on() { if [ $1 = y ]; then return 0; fi; return 1; }; on n && a; on y && b", "b"),
        ("a && exit 0; b || c", "a, b, c?"),
        ("[ \"$ON\" = 1 ] || exit 0\na", "a??"),
        ("[ -n \"$TOKEN\" ] || exit 1\na", "a"),
        ("if [ $(date +%u) = 7 ]; then a; fi", "date +%u, a??"),
        ("set -- -x -v; while [ $# -gt 0 ]; do case $1 in -v|-w) M=v;; *) ;; esac; shift; done; a $M", "a v"),
        ("A=1; if a; then A=2; fi; b $A", "a, b ${unknown_output}"),
        ("cat <<E\nnever\nE\necho never; flock -n /l sh -ec 'a $((2 * 3))'", "cat, a 6"),
    ] {
        let shown = |command: &Command| command.words.join(" ") + &"?".repeat(command.certainty as usize);
        assert_eq!(
            after(script).commands.iter().map(shown).collect::<Vec<_>>().join(", "),
            expected,
            "{script}"
        );
    }
}

#[test]
fn files_get_what_is_written_to_them() {
    for script in [
        "V=1; sudo bash -c \"cat > /etc/a\" <<E\nx 1\ny $V\nE",
        "cat <<-'E' | sudo tee /etc/a >/dev/null\nx 1\n\tE\necho y 1 >> /etc/a",
        "cd /tmp; printf '%s N\\n' x y > b; sed -i 's|N|1|g' b; mv b ../etc/a",
    ] {
        assert_eq!(after(script).files.get("/etc/a").unwrap().source.text, "x 1\ny 1\n", "{script}");
    }
    assert_eq!(after("echo a > /a; sed -i /a/d /a").files.get("/a").unwrap().certainty, Certainty::Doubtful);
}

#[test]
fn scripts_that_never_end_are_cut_short() {
    assert!(after("echo '/a.sh; /a.sh' > /a.sh; /a.sh").is_cut_short);
    for (start, end) in [("$( ", ")"), ("{ ", "; }"), ("${a:-", "}"), ("sudo ", ""), ("A=x$A$A;", "")] {
        after(&(start.repeat(300) + &end.repeat(300)));
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 2000, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
    })]
    #[test]
    fn no_text_causes_a_panic(text in r#"(if |case |for |while |do |sh |-c |sed |\[\[ \
                                         |<<|[a2é \n$(){}"'`\\;&|<>=#:-]){0,24}"#) {
        after(&text);
    }
}
