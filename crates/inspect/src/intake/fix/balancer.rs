//! Edits by which a balancer leaves sealed and dead nodes sooner.

use super::original::{Lines, indentation};
use super::{Edit, Fix, FixKind};
use crate::intake::balancer::{Backend, CheckKind, HttpCheck, Upstream, duration, server_option};
use crate::intake::client_path::ServerFiles;
use crate::intake::{BalancerProgram, Deployment};
use std::collections::BTreeMap;
use vaultquake_input::client_path::{Directive, HaproxyLine, Sections, is_in};
use vaultquake_model::Span;

/// Checks that need this long to drop a node or to take one are made quicker.
const SLOW_CHECKS: Span = Span::from_secs(5);
/// `inter` is also the timeout of a check, and stays that of its TLS handshake despite `timeout check`. So it
/// must outlast a slow leader, and the speed comes from `fastinter` and `downinter`.
const INTER_MIN: Span = Span::from_secs(3);
const INTER_MAX: Span = Span::from_secs(5);
/// It includes the TLS handshake.
const CONNECT_TIMEOUT_MAX: Span = Span::from_secs(5);
const FAIL_TIMEOUT_MAX: Span = Span::from_secs(15);

/// `None` if the file is good already, or cannot be edited.
pub(crate) fn propose(deployment: &Deployment) -> Option<Fix> {
    let balancer = deployment
        .balancer
        .as_ref()
        .filter(|balancer| deployment.facts.node_count() > 1 && balancer.servers != Some(1))?;
    let lines = Lines::of(&balancer.source)?;
    let text = &balancer.source.text;
    let mut editor = Editor { lines, edited: BTreeMap::new(), added: BTreeMap::new(), changes: Vec::new() };
    match balancer.program {
        BalancerProgram::Haproxy => {
            let files = ServerFiles::known(&deployment.server, &deployment.facts);
            haproxy(&mut editor, &Backend::find(&Sections::parse(text).ok()?)?, &files)?;
        }
        BalancerProgram::Nginx => nginx(&mut editor, &Upstream::find(&Directive::parse(text).ok()?).ok()??),
    }
    let edits = editor.edits();
    let change = editor.changes.join(", ");
    let location = balancer.location.clone();
    if edits.is_empty() { None } else { Some(Fix { kind: FixKind::BalancerChecks, change, location, edits }) }
}

/// `None` if the edits could do harm: a line that they need cannot be edited, or the new check might never
/// pass.
fn haproxy(editor: &mut Editor, backend: &Backend, files: &ServerFiles) -> Option<()> {
    let section = backend.section();
    let first = section.lines.first()?;
    // After `mode` or `balance`, unless a template's loop or condition may have begun.
    let leading =
        section.lines.iter().take_while(|line| is_in("bind mode balance description", line.word(0)));
    let after = leading.last().unwrap_or(&section.head).number;
    let indent = indentation(editor.lines.real(first.number - 1)).to_owned();
    let mut new = Vec::new();
    let old = backend.http_check();
    if backend.kind_of_check() != CheckKind::DropsSealed {
        new.extend(health_check(editor, backend, old.as_ref())?);
    }
    for server in section.servers() {
        let lacks = |option| backend.line_with(server, option).is_none();
        let set = |editor: &mut Editor, option: &str, value: &str| {
            let is_own = |line: &&HaproxyLine| line.number > section.head.number;
            editor.set_word(backend.line_with(server, option).filter(is_own).unwrap_or(server), option, value)
        };
        if lacks("check") {
            set(editor, "check", "")?;
            editor.note("check");
        }
        if old.is_none() && backend.kind_of_check() == CheckKind::Tcp || lacks("check") {
            let port = backend.checked_port(server);
            let has_tls = files.has_tls_on(port)?;
            if files.needs_client_certificate(port) && lacks("crt") {
                return None;
            }
            if has_tls && !backend.checks_with_tls(server) {
                set(editor, "check-ssl", "")?;
                // Beside `ssl`, it would also stop the verification for requests.
                if lacks("ssl") && lacks("verify") && lacks("ca-file") {
                    set(editor, "verify", "none")?;
                }
            }
        }
        let is_stricter = lacks("on-marked-down") || backend.kind_of_check() == CheckKind::Tcp;
        let mut timing = Vec::new();
        for (option, value) in check_timing(backend, server, is_stricter) {
            set(editor, option, &value)?;
            timing.push(format!("{option} {value}"));
        }
        editor.note(&timing.join(" "));
        if lacks("on-marked-down") && set(editor, "on-marked-down", "shutdown-sessions").is_some() {
            editor.note("on-marked-down shutdown-sessions");
        }
    }
    let is_refused = backend.sections.applying(backend.index, "no").any(|line| line.has("redispatch"));
    if !backend.has_option("redispatch") && !is_refused {
        new.push("option redispatch".to_owned());
        editor.note("option redispatch");
    }
    editor.added.insert(after, new.iter().map(|line| format!("{indent}{line}")).collect());
    Some(())
}

/// The options that have to change. `is_stricter` says that a late response will do more harm than before.
fn check_timing<'s>(
    backend: &Backend<'s>,
    server: &'s HaproxyLine<'s>,
    is_stricter: bool,
) -> Vec<(&'static str, String)> {
    let old = backend.inter(server);
    let is_slow = backend.times(server).iter().any(|time| *time >= SLOW_CHECKS);
    if !(is_slow || is_stricter && old < INTER_MIN) {
        return Vec::new();
    }
    let inter = old.clamp(INTER_MIN, INTER_MAX);
    let mut options: Vec<_> = (inter != old).then(|| ("inter", inter.to_string())).into_iter().collect();
    for option in ["fastinter", "downinter"] {
        let time = backend.value(server, option).and_then(|time| duration(time, "ms"));
        if time.is_none_or(|time| time > Span::from_secs(1)) {
            options.push((option, "1s".to_owned()));
        }
    }
    for (option, most) in [("fall", 2), ("rise", 1)] {
        let checks = backend.value(server, option).and_then(|checks| checks.parse::<u32>().ok());
        if checks.is_none_or(|checks| checks > most) {
            options.push((option, most.to_string()));
        }
    }
    options
}

/// Corrects the check or removes it, and returns the lines to add. Standbys pass if they did before.
fn health_check(editor: &mut Editor, backend: &Backend, old: Option<&HttpCheck>) -> Option<Vec<String>> {
    editor.note("a health check that sealed nodes fail");
    let section = backend.section();
    if let Some(old) = old.filter(|old| {
        old.request.is_health_check() && old.refuses(&[503]) && old.line.number > section.head.number
    }) {
        let (path, query) = old.request.uri.split_once('?')?;
        let kept: Vec<_> = query
            .split('&')
            .filter(|pair| !pair.starts_with("sealedcode") && !pair.starts_with("uninitcode"))
            .collect();
        let uri = format!("{path}?{}", kept.join("&"));
        return editor
            .replace(old.line.number, old.request.uri, uri.trim_end_matches('?'))
            .map(|()| Vec::new());
    }
    for line in &section.lines {
        let is_of_a_check = match line.word(0) {
            "option" => is_in("httpchk ssl-hello-chk tcp-check", line.word(1)),
            "http-check" => is_in("send expect", line.word(1)),
            keyword => keyword == "tcp-check",
        };
        if is_of_a_check {
            editor.edited.insert(line.number, None);
        }
    }
    let query =
        if old.is_none_or(HttpCheck::passes_standby) { "?standbyok=true&perfstandbyok=true" } else { "" };
    let request = format!("option httpchk GET /v1/sys/health{query}");
    // An `expect` must follow the `connect` that stays. Without one, 2xx and 3xx pass.
    let expect = section.with("http-check").all(|line| line.word(1) != "connect");
    Some([request].into_iter().chain(expect.then(|| "http-check expect status 200".to_owned())).collect())
}

fn nginx(editor: &mut Editor, upstream: &Upstream) {
    // nginx repeats a PUT, which is how most clients write. So `off` stays, and only a refusal is added to
    // the cases.
    let old = upstream.route.setting("proxy_next_upstream");
    if !upstream.route.is_stream() && !upstream.leaves_sealed() && !old.is_some_and(|old| old.has("off")) {
        let cases = old.map_or("error timeout".to_owned(), |old| old.words[1..].join(" "));
        set_directive(editor, upstream, "proxy_next_upstream", &format!("{cases} http_503"));
    }
    if upstream.connect_timeout() > CONNECT_TIMEOUT_MAX {
        set_directive(editor, upstream, "proxy_connect_timeout", &CONNECT_TIMEOUT_MAX.to_string());
    }
    // `max_fails` stays: with a low one, a slow request that is repeated takes every node out.
    for server in upstream.servers() {
        let long =
            server_option(server, "fail_timeout").filter(|time| duration(time, "s") > Some(FAIL_TIMEOUT_MAX));
        let new = "fail_timeout=5s";
        if long.and_then(|old| editor.replace(server.line, &format!("fail_timeout={old}"), new)).is_some() {
            editor.note(new);
        }
    }
}

/// In the block of the `proxy_pass`, so that nothing changes for other sites of the file.
fn set_directive(editor: &mut Editor, upstream: &Upstream, name: &'static str, value: &str) {
    let text = &editor.lines.source.text;
    let pass = upstream.route.pass;
    let new = format!("{name} {value}");
    let existing = upstream.route.blocks.last().and_then(|block| block.all(name).last());
    let real = editor.lines.real(pass.line - 1);
    let has_its_line = real.trim_start().starts_with("proxy_pass")
        && real.split('#').next().is_some_and(|code| code.trim_end().ends_with(';'));
    let done = match existing {
        Some(old) => editor.replace(old.line, &text[old.span.clone()], &format!("{new};")),
        None if has_its_line => {
            editor.added.entry(pass.line).or_default().push(format!("{}{new};", indentation(real)));
            Some(())
        }
        None => editor.replace(pass.line, "proxy_pass", &format!("{new}; proxy_pass")),
    };
    if done.is_some() {
        editor.note(&new);
    }
}

/// Changes to the lines of the file, by their numbers in the source.
struct Editor<'s> {
    lines: Lines<'s>,
    /// `None` removes the line.
    edited: BTreeMap<usize, Option<String>>,
    /// What follows a line.
    added: BTreeMap<usize, Vec<String>>,
    changes: Vec<String>,
}

impl Editor<'_> {
    fn note(&mut self, change: &str) {
        if !change.is_empty() && !self.changes.iter().any(|known| known == change) {
            self.changes.push(change.to_owned());
        }
    }

    fn current(&self, line: usize) -> &str {
        self.edited.get(&line).and_then(Option::as_deref).unwrap_or_else(|| self.lines.real(line - 1))
    }

    /// `None` if the file does not have the text there, as in a template.
    fn replace(&mut self, line: usize, old: &str, new: &str) -> Option<()> {
        let (before, after) = self.current(line).split_once(old)?;
        self.edited.insert(line, Some(format!("{before}{new}{after}")));
        Some(())
    }

    /// Gives an option of HAProxy its value, or adds it before the comment.
    fn set_word(&mut self, line: &HaproxyLine, option: &str, value: &str) -> Option<()> {
        let current = self.current(line.number);
        let (code, rest) = current.split_at(current.split('#').next()?.trim_end().len());
        if !code.trim_start().starts_with(line.word(0)) || code.contains("{%") || code.contains("%{") {
            return None;
        }
        let edited = match line.words.iter().skip_while(|word| **word != option).nth(1) {
            Some(old) => {
                let is_a_word = |at: &usize| {
                    code[..*at].ends_with([' ', '\t']) && code[at + option.len()..].starts_with([' ', '\t'])
                };
                let end = code.match_indices(option).map(|(at, _)| at).find(is_a_word)? + option.len();
                let (gap, after) = code[end..].split_at(indentation(&code[end..]).len());
                let is_done = after.split_whitespace().next() == Some(value);
                format!(
                    "{}{gap}{value}{}",
                    &code[..end],
                    after.strip_prefix(if is_done { value } else { old })?
                )
            }
            None => format!("{code} {option} {value}").trim_end().to_owned(),
        };
        self.edited.insert(line.number, Some(edited + rest));
        Some(())
    }

    fn edits(&self) -> Vec<Edit> {
        let edit = |index, removed, inserted| Edit {
            file: self.lines.source.file.clone(),
            line: self.lines.number(index),
            removed,
            inserted,
        };
        let edited =
            self.edited.iter().filter(|(line, text)| text.as_deref() != Some(self.lines.real(*line - 1)));
        let edited = edited.map(|(line, text)| edit(line - 1, 1, text.iter().cloned().collect()));
        let added = self.added.iter().filter(|(_, lines)| !lines.is_empty());
        edited.chain(added.map(|(line, lines)| edit(*line, 0, lines.clone()))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::intake::Source;
    use crate::intake::balancer::tests::{HAPROXY, NGINX};
    use crate::intake::client_path::tests::deployment;
    use crate::intake::fix::apply::apply;

    fn once(text: &str) -> Option<String> {
        beside(text, ("", ""))
    }

    fn beside(text: &str, change_of_server: (&str, &str)) -> Option<String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        let fix = propose(&deployment(&Source::whole(file.path().into(), text), change_of_server))?;
        Some(apply(file.path(), text, &fix.edits))
    }

    /// The fixed file needs no second fix.
    fn fixed(text: &str) -> String {
        let fixed = once(text).unwrap();
        assert_eq!(once(&fixed), None);
        fixed
    }

    #[test]
    fn a_good_file_gets_no_fix() {
        assert_eq!([once(HAPROXY), once(NGINX)], [None, None]);
    }

    #[test]
    fn haproxy_gets_a_check_and_keeps_its_comments() {
        let old = "listen v\n\tmode tcp\n\toption tcp-check\n\tserver a a:8200 check inter  10s # \
                   one\n\tserver b b:8200\n";
        let new = "listen v\n\tmode tcp\n\toption httpchk GET \
                   /v1/sys/health?standbyok=true&perfstandbyok=true\n\thttp-check expect status \
                   200\n\toption redispatch\n\tserver a a:8200 check inter  5s check-ssl verify none \
                   fastinter 1s downinter 1s fall 2 rise 1 on-marked-down shutdown-sessions # one\n\tserver \
                   b b:8200 check check-ssl verify none inter 3s fastinter 1s downinter 1s fall 2 rise 1 \
                   on-marked-down shutdown-sessions\n";
        assert_eq!(fixed(old), new);
    }

    #[test]
    fn connections_are_closed_only_by_a_check_that_outlasts_a_slow_leader() {
        let hasty = HAPROXY.replace("inter 5s", "inter 1s").replace(" on-marked-down shutdown-sessions", "");
        assert!(fixed(&hasty).contains(" inter 3s "));
    }

    #[test]
    fn no_check_is_added_that_the_listener_may_refuse() {
        let tcp = "listen v\n server a a:8200 check\n server b b:8200 check\n";
        assert_eq!(beside(tcp, ("tls_disable = false", "tls_require_and_verify_client_cert = true")), None);
        assert_eq!(once(&tcp.replace("check", "check port 8201")), None);
        assert!(!beside(tcp, ("disable = false", "disable = true")).unwrap().contains("ssl"));
    }

    #[test]
    fn nginx_repeats_no_write_that_it_did_not_repeat_before() {
        let with = |cases| NGINX.replace("error timeout http_503", cases);
        assert_eq!(once(&with("off")), None);
        assert_eq!(fixed(&with("error")), with("error http_503"));
        assert_eq!(once(&NGINX.replace("fail_timeout=5s", "max_fails=0")), None);
    }

    #[test]
    fn only_what_is_wrong_is_changed() {
        for (good, right, wrong) in [
            (HAPROXY, "health hdr", "health?sealedcode=200 hdr"),
            (
                HAPROXY,
                "inter 5s fastinter 1s downinter 1s fall 2",
                "inter 10s fastinter 2s downinter 1m fall 5",
            ),
            (NGINX, "error timeout http_503", "error timeout"),
            (NGINX, "        proxy_connect_timeout 5s;", "        proxy_connect_timeout 1m;"),
            (NGINX, "=5s", "=5m"),
        ] {
            assert_eq!(fixed(&good.replace(right, wrong)), good, "{wrong}");
        }
        let bare = fixed(&NGINX.replace("        proxy_connect_timeout 5s;\n", ""));
        assert!(bare.contains("https://secrets;\n        proxy_connect_timeout 5s;\n"), "{bare}");
        fixed("upstream v { server a:8200; server b:8200; }\nserver { location / { proxy_pass http://v; } }");
    }
}
