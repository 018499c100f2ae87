//! Finds what a server logs when its program is broken: panics, fatal errors of Go's runtime, data races and
//! dumps of goroutines. Also finds the last messages of a server that ended. Works on lines of text, wherever
//! they come from.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DefectKind {
    /// A panic that ended the process.
    Panic,
    /// The server caught the panic in one request or plugin and went on.
    CaughtPanic,
    /// Go's runtime ended the process: concurrent writes of a map, a deadlock, no memory.
    FatalError,
    /// Only a server that was built with the race detector reports these.
    DataRace,
    /// Goroutines were dumped without a panic, and nobody had requested the dump.
    Dump,
}

impl DefectKind {
    /// Whether the defect ends the process.
    pub fn ends_the_process(self) -> bool {
        matches!(self, DefectKind::Panic | DefectKind::FatalError | DefectKind::Dump)
    }

    /// The words after the node's name.
    pub fn words(self) -> &'static str {
        match self {
            DefectKind::Panic => "panicked",
            DefectKind::CaughtPanic => "panicked in a request or plugin, and went on",
            DefectKind::FatalError => "met a fatal error",
            DefectKind::DataRace => "has a data race",
            DefectKind::Dump => "dumped its goroutines",
        }
    }
}

/// One defect, however often it was logged.
#[derive(Clone, Debug, PartialEq)]
pub struct Defect {
    pub kind: DefectKind,
    /// The time of the last line with a time before the defect, because Go's runtime prints none.
    pub after: Option<jiff::Timestamp>,
    pub times: u32,
    /// The message, and the first lines that show where it happened.
    pub lines: Vec<String>,
}

/// The messages from which the steps of a failover are timed: the node won the election, begins to take over,
/// serves, and has loaded its leases. A log that a long run shortens keeps them.
pub const LEADERSHIP_MESSAGES: [&str; 4] = [
    "storage.raft: entering leader state",
    "core: acquired lock, enabling active operation",
    "core: post-unseal setup complete",
    "expiration: lease restore complete",
];

/// Enough to show the function.
const LINES_MAX: usize = 12;
const LINE_CHARS_MAX: usize = 300;
/// The first line after each start of a server.
const STARTED: &str = "server configuration:";

/// Reads a log line by line, so the whole log need not be in memory.
#[derive(Default)]
pub struct DefectSearch {
    found: Vec<Defect>,
    after: Option<jiff::Timestamp>,
    /// Whether the following lines still belong to the last defect.
    is_open: bool,
    /// Whether the reason for the following dump of goroutines is known.
    is_explained: bool,
}

impl DefectSearch {
    pub fn take(&mut self, line: &str) {
        let line = line.trim_end();
        if let Some((at, message)) = logged(line) {
            self.after = Some(at);
            self.is_open = false;
            if is_caught(message) {
                self.begin(DefectKind::CaughtPanic, message);
            }
            return;
        }
        if line.starts_with("==> ") && line.ends_with(STARTED) {
            self.is_open = false;
            self.is_explained = false;
            return;
        }
        // The race detector prints this line before and after each race.
        if line.len() > 1 && line.bytes().all(|byte| byte == b'=') {
            self.is_open = false;
            return;
        }
        let Some(kind) = heading(line) else {
            if self.is_open {
                self.add(line);
            }
            return;
        };
        match kind {
            // A person requested this dump.
            Heading::Quit => {
                self.is_open = false;
                self.is_explained = true;
            }
            Heading::Goroutine if self.is_explained && self.is_open => self.add(line),
            Heading::Goroutine if self.is_explained => {}
            Heading::Goroutine => self.begin(DefectKind::Dump, line),
            // A panic while the runtime prints another one belongs to the same end.
            Heading::Of(kind) if kind.ends_the_process() && self.is_ending() => self.add(line),
            Heading::Of(kind) => self.begin(kind, line),
        }
    }

    /// In the order of the log; each defect is listed once.
    pub fn found(mut self) -> Vec<Defect> {
        self.fold_last();
        self.found
    }

    fn is_ending(&self) -> bool {
        self.is_open && self.found.last().is_some_and(|last| last.kind.ends_the_process())
    }

    fn begin(&mut self, kind: DefectKind, line: &str) {
        self.fold_last();
        self.found.push(Defect { kind, after: self.after, times: 1, lines: Vec::new() });
        self.is_open = true;
        self.is_explained = true;
        self.add(line);
    }

    fn add(&mut self, line: &str) {
        if let Some(Defect { lines, .. }) = self.found.last_mut()
            && lines.len() < LINES_MAX
            && !line.trim().is_empty()
        {
            lines.push(shortened(line));
        }
    }

    /// A data race is logged each time it happens.
    fn fold_last(&mut self) {
        let Some(last) = self.found.pop() else { return };
        let same =
            |other: &&mut Defect| other.kind == last.kind && without_numbers(other) == without_numbers(&last);
        match self.found.iter_mut().find(same) {
            Some(known) => known.times += 1,
            None => self.found.push(last),
        }
    }
}

/// The defects in these lines.
pub fn defects<'l>(lines: impl IntoIterator<Item = &'l str>) -> Vec<Defect> {
    let mut search = DefectSearch::default();
    lines.into_iter().for_each(|line| search.take(line));
    search.found()
}

/// Why a server ended, according to the end of its log: the defect, or else the error messages for the
/// operator and the last lines.
pub fn log_tail(log: &str) -> Vec<String> {
    const LAST: usize = 3;
    let lines: Vec<&str> = log.lines().filter(|line| !line.trim().is_empty()).collect();
    // Messages from before the last start concern an earlier end.
    let started = lines.iter().rposition(|line| line.starts_with("==> ") && line.ends_with(STARTED));
    let lines = &lines[started.unwrap_or(0)..];
    let broken = defects(lines.iter().copied()).into_iter().rfind(|defect| defect.kind.ends_the_process());
    if let Some(defect) = broken {
        return defect.lines;
    }
    let (before, last) = lines.split_at(lines.len().saturating_sub(LAST));
    let errors = before.iter().filter(|line| is_startup_error(line));
    errors.chain(last).map(|line| shortened(line)).collect()
}

/// Whether this line is an error message about the configuration. Such lines are not in the log's format.
fn is_startup_error(line: &str) -> bool {
    let begins = |word: &str| line.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
    begins("error") || begins("unknown ")
}

/// The line of the last words that names the reason.
pub fn exit_reason(tail: &[String]) -> Option<&str> {
    let names_it = |line: &&String| {
        is_startup_error(line) || matches!(heading(line), Some(Heading::Of(_) | Heading::Goroutine))
    };
    tail.iter().find(names_it).or(tail.last()).map(String::as_str)
}

enum Heading {
    Of(DefectKind),
    Quit,
    Goroutine,
}

fn heading(line: &str) -> Option<Heading> {
    if line.starts_with("panic: ") {
        return Some(Heading::Of(DefectKind::Panic));
    }
    if line.starts_with("fatal error: ") {
        return Some(Heading::Of(DefectKind::FatalError));
    }
    if line == "WARNING: DATA RACE" {
        return Some(Heading::Of(DefectKind::DataRace));
    }
    if let Some((signal, _)) = line.split_once(": ")
        && let Some(name) = signal.strip_prefix("SIG")
        && !name.is_empty()
        && name.bytes().all(|byte| byte.is_ascii_uppercase())
    {
        return Some(if name == "QUIT" { Heading::Quit } else { Heading::Of(DefectKind::Dump) });
    }
    // `goroutine 1 [running]:`
    let (number, state) = line.strip_prefix("goroutine ")?.split_once(' ')?;
    let is_one = number.bytes().all(|byte| byte.is_ascii_digit()) && state.starts_with('[');
    if is_one { Some(Heading::Goroutine) } else { None }
}

/// The time and the rest of a line of the server's logger: `2026-11-22T14:16:28.500Z [INFO]  core: …`.
fn logged(line: &str) -> Option<(jiff::Timestamp, &str)> {
    if !line.starts_with(|first: char| first.is_ascii_digit()) {
        return None;
    }
    let (time, rest) = line.split_once(' ')?;
    let (_, message) = rest.split_once(']')?;
    Some((time.parse().ok()?, message.trim_start()))
}

/// A caught panic is logged after the name of the component that caught it. Text from clients is never at the
/// beginning of a message.
fn is_caught(message: &str) -> bool {
    let text = match message.split_once(": ") {
        Some((name, text)) if !name.contains(' ') && name != "panic" && name != "http" => text,
        _ => message,
    };
    ["panic: ", "fatal error: ", "http: panic serving "].iter().any(|begins| text.starts_with(begins))
}

/// The same for two defects at the same place in the program, whatever their numbers and addresses.
fn without_numbers(defect: &Defect) -> String {
    defect.lines.iter().flat_map(|line| line.chars()).filter(|c| !c.is_ascii_hexdigit()).collect()
}

fn shortened(line: &str) -> String {
    match line.char_indices().nth(LINE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kinds(log: &str) -> Vec<(DefectKind, String)> {
        defects(log.lines()).into_iter().map(|defect| (defect.kind, defect.lines[0].clone())).collect()
    }

    const PANIC: &str = r#"2026-12-20T00:41:09.120Z [INFO]  storage.raft: entering follower state: follower="Node at n1 [Follower]"
2026-12-20T00:41:09.181Z [ERROR] storage.raft.fsm: failed to store data: error="\"@\" is not a supported transaction operation"
panic: failed to store data

goroutine 154 [running]:
github.com/hashicorp/vault/physical/raft.(*FSM).ApplyBatch(0xc000a4e000, {0xc001f7c000, 0x1, 0x40})
	/home/runner/work/vault/vault/physical/raft/fsm.go:801 +0xd1c
github.com/hashicorp/go-raftchunking.(*ChunkingBatchingFSM).ApplyBatch(0xc000a8c6c0, {0xc001f7a000, 0x1, 0x1})
	/home/runner/go/pkg/mod/github.com/hashicorp/go-raftchunking@v0.7.0/fsm.go:212 +0x5b3
created by github.com/hashicorp/raft.(*raftState).goFunc in goroutine 1
	/home/runner/go/pkg/mod/github.com/hashicorp/raft@v1.7.3/state.go:149 +0x79
"#;

    #[test]
    fn a_panic_is_reported_with_its_place_and_the_time_before_it() {
        let found = defects(PANIC.lines());
        let [defect] = &found[..] else { panic!("{found:?}") };
        assert_eq!((defect.kind, defect.times), (DefectKind::Panic, 1));
        assert_eq!(defect.lines[0], "panic: failed to store data");
        assert!(defect.lines[2].contains("FSM).ApplyBatch"), "{:?}", defect.lines);
        assert_eq!(defect.after, Some("2026-12-20T00:41:09.181Z".parse().unwrap()));
        assert_eq!(log_tail(PANIC)[0], "panic: failed to store data");
    }

    #[test]
    fn lines_in_the_middle_of_a_panic_begin_no_second_one() {
        let more = "2026-12-20T00:41:09.182Z [INFO]  core: stopping\ngoroutine 7 [select]:\nmain.f()\n";
        assert_eq!(kinds(&format!("{PANIC}{more}")).len(), 1);
        let again = "panic: one [recovered]\n\tpanic: another\n[signal SIGSEGV: segmentation violation \
                     code=0x1 addr=0x0 pc=0x1]\n\ngoroutine 1 [running]:\npanic: a third, while it printed\n";
        assert_eq!(kinds(again), [(DefectKind::Panic, "panic: one [recovered]".to_owned())]);
    }

    #[test]
    fn fatal_errors_and_signals_in_foreign_code_are_found() {
        let fatal = "fatal error: concurrent map writes\n\ngoroutine 50 [running]:\nmain.main.func1()\n";
        assert_eq!(kinds(fatal), [(DefectKind::FatalError, "fatal error: concurrent map writes".to_owned())]);
        let abort = "SIGABRT: abort\nPC=0x7f m=3 sigcode=18446744073709551610\n\ngoroutine 0 [idle]:\n";
        assert_eq!(kinds(abort), [(DefectKind::Dump, "SIGABRT: abort".to_owned())]);
        let bare = "goroutine 9 [running]:\nmain.f()\n\ngoroutine 10 [select]:\n";
        assert_eq!(kinds(bare), [(DefectKind::Dump, "goroutine 9 [running]:".to_owned())]);
    }

    #[test]
    fn a_requested_dump_of_goroutines_is_no_defect() {
        let quit = "SIGQUIT: quit\nPC=0x4 m=0 sigcode=0\n\ngoroutine 0 [idle]:\nruntime.futex()\n\n\
                    goroutine 1 [select, 5 minutes]:\nmain.main()\n\nrax    0xca\n";
        assert_eq!(kinds(quit), []);
        // After a new start, the dump has another reason.
        let started = "\n==> OpenBao server configuration:\n\n             Api Address: https://127.0.0.1\n";
        assert_eq!(kinds(&format!("{quit}{started}{PANIC}")).len(), 1);
        assert_eq!(kinds(&format!("{quit}{started}goroutine 3 [running]:\n")).len(), 1);
    }

    #[test]
    fn a_data_race_is_listed_once_however_often_it_is_logged() {
        let race = |address: &str, goroutine: u32| {
            format!(
                "==================\nWARNING: DATA RACE\nWrite at {address} by goroutine {goroutine}:\n  \
                 vault.(*Core).seal()\n      /src/core.go:10 +0x3a\n\nPrevious read at {address} by main \
                 goroutine:\n  vault.(*Core).Sealed()\n==================\n"
            )
        };
        let log = format!("{}{}", race("0x00c000123450", 7), race("0x00c0009a0e18", 112));
        let found = defects(log.lines());
        assert_eq!((found.len(), found[0].kind, found[0].times), (1, DefectKind::DataRace, 2));
        assert!(found[0].lines[2].contains("Core).seal"), "{:?}", found[0].lines);
    }

    #[test]
    fn a_caught_panic_is_a_defect_but_the_word_in_a_message_is_not() {
        let caught = [
            "2026-12-20T00:41:09.120Z [ERROR] secrets.database.postgresql: panic: runtime error: nil pointer",
            "2026-12-20T00:41:09.120Z [INFO]  http: panic serving 127.0.0.1:5: runtime error: index out of \
             range",
            "2026-12-20T00:41:09.120Z [INFO]  core.http: http: panic serving 127.0.0.1:5: boom",
        ];
        for line in caught {
            let found = kinds(&format!("{line}\ngoroutine 9 [running]:\nnet/http.(*conn).serve.func1()\n"));
            assert_eq!(found.len(), 1, "{line}");
            assert_eq!(found[0].0, DefectKind::CaughtPanic);
        }
        for line in [
            "2026-12-20T00:41:09.120Z [WARN]  core: a client sent: error=\"panic: at the disco\"",
            "2026-12-20T00:41:09.120Z [INFO]  core: no panic: all is well",
            "             Api Address: https://127.0.0.1",
        ] {
            assert_eq!(kinds(line), [], "{line}");
        }
    }

    #[test]
    fn the_last_words_of_a_server_that_refused_to_start_name_the_reason() {
        let log = "2026-12-20T00:40:24.008Z [INFO]  core: before\n==> Vault server configuration:\n\
                   Error initializing core: disable_mlock must be set\n  one\n  two\n  three\n\
                   2026-12-20T00:41:24.008Z [INFO]  proxy environment: http_proxy=\"\"\n";
        let tail = log_tail(log);
        assert_eq!((tail.len(), tail[0].as_str()), (4, "Error initializing core: disable_mlock must be set"));
        assert_eq!(exit_reason(&tail), Some("Error initializing core: disable_mlock must be set"));
        assert_eq!(exit_reason(&log_tail(PANIC)), Some("panic: failed to store data"));
        assert_eq!((log_tail(""), exit_reason(&[])), (vec![], None));
        // The output of Vault 1.21 for an invalid configuration.
        let then = "2026-12-20T01:22:39.592Z [INFO]  proxy environment: http_proxy=\"\" https_proxy=\"\" \
                    no_proxy=\"\"\n";
        for (reason, rest) in [
            (
                "ERROR: disable_mlock must be configured 'true' or 'false': Mlock prevents",
                "memory from being swapped to disk for security reasons, but can cause Vault\non Integrated \
                 Storage to run out of memory if the machine was not provisioned\nexplicitly.\n",
            ),
            ("Unknown storage type foo", ""),
            ("error parsing Seal configuration: Unknown KMS type \"foo\"", ""),
        ] {
            assert_eq!(exit_reason(&log_tail(&format!("{reason}\n{rest}{then}"))), Some(reason));
        }
        let alone = "error loading configuration from c.hcl: error parsing 'seal': seal.static: unknown \
                     seal type static";
        assert_eq!(exit_reason(&log_tail(alone)), Some(alone));
    }
}
