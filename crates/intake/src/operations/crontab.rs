//! The backup's lines in a crontab, in a file of cron.d, or in a script that writes one.

use super::backup::Job;
use super::calendar::Calendar;
use crate::{Operations, Source};

pub(super) fn read(source: &Source, operations: &mut Operations) -> Option<&'static str> {
    let (mut jobs, mut stopped) = (Vec::new(), None);
    for (index, line) in source.text.lines().enumerate() {
        let line = line.trim_start();
        let entry = line.trim_start_matches(['#', ' ', '\t']);
        let echoed = entry.split_once("echo ").map(|(_, quoted)| quoted.trim_start_matches(['"', '\'']));
        let Some((calendar, job)) = parse(entry).or_else(|| parse(echoed?)) else { continue };
        if line.starts_with('#') {
            stopped = stopped.or(job.record_stopped(source.place(index + 1), operations));
        } else {
            jobs.push((job, calendar, index + 1));
        }
    }
    let mut taken = stopped;
    for kind in [Job::Unnamed, Job::OfStore] {
        let (calendars, lines): (Vec<_>, Vec<_>) = jobs
            .iter()
            .filter(|(job, ..)| *job == kind)
            .map(|(_, calendar, line)| (*calendar, *line))
            .unzip();
        if let Some(line) = lines.first() {
            taken = kind.record_runs(&calendars, source.place(*line), operations).or(taken);
        }
    }
    taken.or_else(|| by_folder(source, operations))
}

fn parse(line: &str) -> Option<(Calendar, Job)> {
    if !line.starts_with(|c: char| c.is_ascii_digit() || c == '*' || c == '@') {
        return None;
    }
    let words: Vec<_> = line.split_whitespace().collect();
    let (fields, command) = words.split_at_checked(if line.starts_with('@') { 1 } else { 5 })?;
    Some((Calendar::from_cron(&fields.join(" "))?, Job::from_text(&command.join(" "))?))
}

/// A script in a folder such as `cron.daily`.
fn by_folder(source: &Source, operations: &mut Operations) -> Option<&'static str> {
    let word = source.file.parent()?.file_name()?.to_str()?.strip_prefix("cron.")?;
    let calendar = Calendar::from_cron(&format!("@{word}"))?;
    Job::from_text(&source.text)?.record_runs(&[calendar], source.place(1), operations)
}
