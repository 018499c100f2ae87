//! A process together with its children. PostgreSQL has one for each connection, and none is in its process
//! group.

use rustix::process::{Pid, Signal, kill_process};
use std::{fs, io};

/// The process, followed by its children.
pub fn with_children(pid: u32) -> Vec<u32> {
    let all = fs::read_dir("/proc").into_iter().flatten().flatten();
    let all = all.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let children = all.filter(|other| state_and_parent(*other).is_some_and(|(_, parent)| parent == pid));
    [pid].into_iter().chain(children).collect()
}

/// Stops a child process of ours and its children, and returns their number. An error if one still runs.
///
/// A stopped process neither starts nor reaps children, so the ids of its children stay theirs.
pub async fn pause(pid: u32) -> io::Result<usize> {
    const WITHIN: std::time::Duration = std::time::Duration::from_secs(10);
    let rests = |pid: &u32| state_and_parent(*pid).is_none_or(|(state, _)| matches!(state, 'T' | 'Z'));
    let stop = async |pids: &[u32]| {
        pids.iter().try_for_each(|pid| signal(*pid, Signal::STOP))?;
        let stopped = super::child::poll_until(WITHIN, || pids.iter().all(rests)).await;
        if stopped { Ok(()) } else { Err(io::Error::other("a process did not stop")) }
    };
    stop(&[pid]).await?;
    let all = with_children(pid);
    stop(&all).await.map(|()| all.len())
}

/// Lets the processes that [`pause`] stopped run again, the children first.
pub fn resume(pid: u32) -> io::Result<()> {
    // Without a pause before, a child may end at any time.
    with_children(pid).iter().skip(1).for_each(|child| drop(signal(*child, Signal::CONT)));
    signal(pid, Signal::CONT)
}

/// Kills the children of a process that [`pause`] stopped.
pub fn kill_children(pid: u32) -> io::Result<()> {
    with_children(pid).iter().skip(1).try_for_each(|child| signal(*child, Signal::KILL))
}

/// Whether the process exists and has not ended.
pub fn is_alive(pid: u32) -> bool {
    state_and_parent(pid).is_some_and(|(state, _)| state != 'Z')
}

/// Whether a signal has stopped the process.
pub fn is_paused(pid: u32) -> bool {
    state_and_parent(pid).is_some_and(|(state, _)| state == 'T')
}

fn signal(pid: u32, signal: Signal) -> io::Result<()> {
    Ok(kill_process(Pid::from_raw(pid as i32).ok_or(io::ErrorKind::InvalidInput)?, signal)?)
}

/// The kernel's one-letter state, such as `T` for a stopped process, and the id of the parent.
fn state_and_parent(pid: u32) -> Option<(char, u32)> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The name in parentheses may itself contain parentheses: the state follows the last one.
    let mut fields = stat.rsplit_once(") ")?.1.split(' ');
    Some((fields.next()?.chars().next()?, fields.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::{ChildProcess, poll_until};
    use std::time::Duration;

    #[tokio::test]
    async fn a_pause_reaches_the_children() {
        let mut command = std::process::Command::new("sh");
        command.args(["-c", "sleep 30 & wait"]);
        let mut shell = ChildProcess::spawn(command, Signal::KILL).unwrap();
        let pid = shell.pid();
        assert!(poll_until(Duration::from_secs(20), || with_children(pid).len() == 2).await);
        let stopped =
            || with_children(pid).into_iter().filter(|pid| state_and_parent(*pid).unwrap().0 == 'T').count();
        assert_eq!((pause(pid).await.unwrap(), stopped()), (2, 2));
        resume(pid).unwrap();
        assert_eq!(stopped(), 0);
        shell.destroy_group();
    }
}
