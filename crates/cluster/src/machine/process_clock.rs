//! Gives one process a wall clock of its own. The machine's clock is never touched.
//!
//! Go reads the time through the vDSO, so `libfaketime` has no effect on a server, and time namespaces leave
//! the wall clock alone. But a process gets a private copy of the vDSO when a debugger writes to it. There,
//! `clock_gettime` is redirected to a system call that is followed by an addition.
//!
//! The monotonic clock stays right, as it does on a host whose clock is set. A program that the process
//! starts, such as an external plugin, has the machine's time.

use super::child::ChildProcess;
use super::process_tree::{is_alive, is_paused};
use super::ptrace::{Register, StoppedThread, stop_threads};
use elf::{ElfBytes, endian::NativeEndian};
use rustix::process::Signal;
use std::fs::{self, File};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;
use std::{io, thread};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// Replaces `clock_gettime`. The offset follows it in memory, so the code never changes under a thread that
/// is inside it.
#[rustfmt::skip]
const SHIFTED_CLOCK: [u8; 32] = [
    0xb8, 228, 0, 0, 0,             // mov eax, SYS_clock_gettime
    0x0f, 0x05,                     // syscall
    0x09, 0xc7,                     // or edi, eax: zero for CLOCK_REALTIME without an error
    0x75, 10,                       // jnz to the ret
    0x48, 0x8b, 0x0d, 14, 0, 0, 0,  // mov rcx, [offset]
    0x48, 0x01, 0x0e,               // add [rsi], rcx
    0xc3,                           // ret
    0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
];
const JUMP: u8 = 0xe9;
const JUMP_BYTES: u64 = 5;
/// Servers keep times as nanoseconds since 1970, in 64 bits.
const VALID_TIMES_S: Range<i64> = 0..i64::MAX / 1_000_000_000;
const ATTEMPTS: usize = 5000;

/// Sets the wall clock of a process to the machine's plus `by_s` seconds, whatever it was before. 0 sets it
/// right.
///
/// Blocks for the moment in which the threads of the process are stopped. A paused process stays paused. A
/// child of ours must be a [`ChildProcess`], because `Child::try_wait` would take that stop for an exit.
pub fn shift(pid: u32, by_s: i64) -> Result<()> {
    if !VALID_TIMES_S.contains(&jiff::Timestamp::now().as_second().saturating_add(by_s)) {
        bail!("a clock that is {by_s} s off is outside the years 1970 to 2262; use a smaller offset");
    }
    let layout = Layout::read()?;
    let was_paused = is_paused(pid);
    // The end of this thread releases the process, even after an error.
    let tracer = thread::Builder::new().spawn(move || layout.patch(pid, by_s))?;
    let patched = tracer.join().map_err(|_| "the thread that sets clocks has panicked")?;
    if was_paused {
        wait_until_paused(pid);
    }
    patched.explain(|error| format!("cannot set the clock of process {pid}: {}", with_advice(error)))
}

/// Starts a child whose clock is off from its first instruction.
pub(crate) fn spawn_shifted(command: Command, by_s: i64) -> Result<ChildProcess> {
    if by_s == 0 {
        return Ok(ChildProcess::spawn(command, Signal::KILL)?);
    }
    let child = ChildProcess::spawn_paused(command).explain(with_advice)?;
    wait_until_paused(child.pid());
    shift(child.pid(), by_s)?;
    child.signal(Signal::CONT)?;
    Ok(child)
}

/// Why this user cannot shift the clock of a child process on this machine. It is tried once, on `date`.
pub fn unsupported() -> Option<String> {
    static REASON: OnceLock<Option<String>> = OnceLock::new();
    REASON.get_or_init(|| try_on_date(1_000_000).err().map(String::from)).clone()
}

fn try_on_date(by_s: i64) -> Result<()> {
    Layout::read()?;
    let (output, input) = io::pipe()?;
    let mut date = Command::new("date");
    date.arg("+%s").stdout(input);
    let before = jiff::Timestamp::now().as_second();
    let _child = spawn_shifted(date, by_s).context("a trial with `date` failed")?;
    let printed: i64 = io::read_to_string(output)?.trim().parse().context("`date` printed no time")?;
    if !(before..=jiff::Timestamp::now().as_second()).contains(&(printed - by_s)) {
        bail!("a trial with `date` had no effect: it does not read the time from the kernel's vDSO");
    }
    Ok(())
}

fn with_advice(error: &vaultquake_model::error::Error) -> String {
    match error.find::<io::Error>().map(io::Error::kind) {
        Some(io::ErrorKind::PermissionDenied) => format!(
            "{error}. It needs ptrace, which kernel.yama.ptrace_scope, a seccomp filter, a debugger or the \
             program's file capabilities can prevent"
        ),
        _ => error.to_string(),
    }
}

/// A released thread needs a core to go back into its pause.
fn wait_until_paused(pid: u32) {
    for _ in (0..ATTEMPTS).take_while(|_| is_alive(pid) && !is_paused(pid)) {
        thread::sleep(Duration::from_millis(1));
    }
}

/// Places in the vDSO, relative to its start. They are the same in every 64-bit process of a machine.
struct Layout {
    /// The start of `clock_gettime`.
    entry: u64,
    /// The first bytes of that function.
    original: [u8; 8],
    /// Room behind everything that is loaded.
    spare: u64,
}

impl Layout {
    fn read() -> Result<Self> {
        if !cfg!(target_arch = "x86_64") {
            bail!("the clock of a process can be shifted only on x86-64, not on {}", std::env::consts::ARCH);
        }
        let Range { start, end } = vdso_addresses("self")?;
        // SAFETY: the kernel keeps this range mapped and readable.
        let image = unsafe { std::slice::from_raw_parts(start as *const u8, (end - start) as usize) };
        Self::parse(image).ok_or_else(|| "the vDSO of this kernel has an unknown layout".into())
    }

    fn parse(image: &[u8]) -> Option<Self> {
        let file = ElfBytes::<NativeEndian>::minimal_parse(image).ok()?;
        let (symbols, names) = file.dynamic_symbol_table().ok()??;
        let is_wanted = |name: u32| matches!(names.get(name as usize), Ok("__vdso_clock_gettime"));
        let function = symbols.iter().find(|symbol| is_wanted(symbol.st_name))?;
        let loaded = file.segments()?.iter().map(|segment| segment.p_offset + segment.p_memsz).max()?;
        let spare = image.len().checked_sub(SHIFTED_CLOCK.len() + size_of::<i64>())? as u64;
        let original = *image.get(function.st_value as usize..)?.first_chunk()?;
        if loaded <= spare && function.st_size >= JUMP_BYTES {
            Some(Self { entry: function.st_value, original, spare })
        } else {
            None
        }
    }

    fn redirected(&self) -> [u8; 8] {
        let distance = (self.spare - self.entry - JUMP_BYTES) as u32;
        let mut code = self.original;
        code[0] = JUMP;
        code[1..5].copy_from_slice(&distance.to_le_bytes());
        code
    }

    fn patch(&self, pid: u32, by_s: i64) -> Result<()> {
        let mut threads = stop_threads(pid)?;
        if threads.is_empty() {
            bail!("it has ended");
        }
        let start = vdso_addresses(&pid.to_string())?.start;
        let memory = File::open(format!("/proc/{pid}/mem"))?;
        let entry = start + self.entry;
        let mut found = [0; 8];
        memory.read_exact_at(&mut found, entry)?;
        if found != self.original && found != self.redirected() {
            bail!("its vDSO differs from that of Vaultquake");
        }
        if found == self.original && by_s != 0 {
            let overwritten = entry + 1..entry + JUMP_BYTES;
            threads.iter_mut().try_for_each(|thread| move_out_of(&overwritten, thread, &memory))?;
        }
        let words = SHIFTED_CLOCK.as_chunks().0.iter().copied().chain([by_s.to_le_bytes()]);
        for (address, word) in (start + self.spare..).step_by(8).zip(words) {
            threads[0].write(address, word)?;
        }
        Ok(threads[0].write(entry, if by_s == 0 { self.original } else { self.redirected() })?)
    }
}

/// The jump replaces several instructions. No thread may continue between them, now or when its signal
/// handler returns.
fn move_out_of(code: &Range<u64>, thread: &mut StoppedThread, memory: &File) -> Result<()> {
    for _ in 0..ATTEMPTS {
        // The address at which a signal interrupted the thread lies just above the frames of the handler.
        let mut stack = [0; 4096];
        let read = memory.read_at(&mut stack, thread.register(Register::StackPointer)? & !7).unwrap_or(0);
        let saved = stack[..read].as_chunks().0.iter().copied().map(u64::from_ne_bytes);
        if !saved
            .chain([thread.register(Register::InstructionPointer)?])
            .any(|address| code.contains(&address))
        {
            return Ok(());
        }
        thread.advance()?;
    }
    bail!("one of its threads does not leave clock_gettime")
}

fn vdso_addresses(process: &str) -> Result<Range<u64>> {
    let maps = fs::read(format!("/proc/{process}/maps"))?;
    let maps = String::from_utf8_lossy(&maps);
    let line = maps.lines().find(|line| line.split_whitespace().nth(5) == Some("[vdso]"));
    let range = line.and_then(|line| line.split(' ').next()?.split_once('-'));
    let (start, end) = range.ok_or("the kernel provides no vDSO")?;
    Ok(u64::from_str_radix(start, 16)?..u64::from_str_radix(end, 16)?)
}

#[cfg(test)]
#[cfg(target_arch = "x86_64")]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};

    const YEAR_S: i64 = 365 * 86_400;
    const AS_CHILD: &str = "VQ_CLOCK_CHILD";

    fn now_s() -> i64 {
        jiff::Timestamp::now().as_second()
    }

    #[test]
    fn a_child_starts_with_its_offset() {
        assert_eq!(unsupported(), None);
        try_on_date(100 * YEAR_S).unwrap();
        try_on_date(-30 * YEAR_S).unwrap();
        for by_s in [-100 * YEAR_S, i64::MAX, i64::MIN] {
            assert!(try_on_date(by_s).unwrap_err().to_string().contains("outside the years"));
        }
    }

    /// Prints the time for each line of input, while two threads do nothing but read it.
    fn report_the_time() {
        for _ in 0..2 {
            thread::spawn(|| while std::time::SystemTime::now() > std::time::UNIX_EPOCH {});
        }
        let began = std::time::Instant::now();
        for _ in io::stdin().lines() {
            assert!(began.elapsed().as_secs() < 86_400, "the monotonic clock has moved");
            eprintln!("{}", now_s());
        }
    }

    #[test]
    fn a_process_survives_shifts_inside_the_vdso_and_stays_paused() {
        if std::env::var_os(AS_CHILD).is_some() {
            return report_the_time();
        }
        let (stdin, mut requests) = io::pipe().unwrap();
        let (responses, stderr) = io::pipe().unwrap();
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["survives_shifts_inside_the_vdso", "--nocapture"]).env(AS_CHILD, "1");
        command.stdout(std::process::Stdio::null()).stderr(stderr);
        let mut child = ChildProcess::spawn_fed(command, stdin.into(), Signal::KILL).unwrap();
        let pid = child.pid();
        let mut responses = BufReader::new(responses).lines();
        let mut assert_offset = |by_s: i64| {
            let before = now_s();
            requests.write_all(b"\n").unwrap();
            let reported: i64 = responses.next().unwrap().unwrap().parse().unwrap();
            assert!((before..=now_s()).contains(&(reported - by_s)), "{by_s}");
        };
        assert_offset(0);
        for by_s in [80 * YEAR_S, -300, 0, 300, 0].repeat(30) {
            let shifting = thread::spawn(move || shift(pid, by_s));
            while !shifting.is_finished() {
                assert_eq!(child.ended(), None);
                // Spinning would keep the tracer from a core, because the child takes two already.
                thread::sleep(Duration::from_micros(100));
            }
            shifting.join().unwrap().unwrap();
            assert_offset(by_s);
        }
        child.signal(Signal::STOP).unwrap();
        wait_until_paused(pid);
        shift(pid, YEAR_S).unwrap();
        assert!(is_paused(pid));
        child.signal(Signal::CONT).unwrap();
        assert_offset(YEAR_S);
    }
}
