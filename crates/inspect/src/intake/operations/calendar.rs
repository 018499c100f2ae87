//! Schedules of cron and of systemd's timers, and the longest time between two of their runs.

use crate::intake::operation_notes::Schedule;
use jiff::civil::{Date, date};
use std::collections::HashMap;
use vaultquake_model::Span;

pub(crate) const TURNED_OFF: Schedule =
    Schedule::Never { reason: "its schedule is turned off", advice: "Find out why, and turn it on again." };
const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS: [&str; 7] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
/// Two leap days are among them.
const DAYS_TRIED: usize = 8 * 366;
/// The schedules of one backup that are looked at.
const SCHEDULES_MAX: usize = 64;

/// Each field has one bit for each value.
#[derive(Clone, Copy, Debug)]
pub(super) struct Calendar {
    minutes: u64,
    hours: u64,
    days: u64,
    months: u64,
    weekdays: u64,
    /// If cron is given both days and weekdays, one of them is enough.
    takes_either_day: bool,
}

impl Calendar {
    pub fn from_cron(text: &str) -> Option<Self> {
        let text = text.to_ascii_lowercase();
        let fields: Vec<_> = text.split_whitespace().skip_while(|word| word.contains("tz=")).collect();
        match fields[..] {
            [word] => Self::from_word(word.strip_prefix('@')?),
            [minutes, hours, days, months, weekdays] => Some(Self {
                takes_either_day: !days.starts_with(['*', '?']) && !weekdays.starts_with(['*', '?']),
                ..Self::from_fields([minutes, hours, days, months, weekdays])?
            }),
            _ => None,
        }
    }

    /// The value of `OnCalendar`. Seconds and time zones are left out, and one with a year is not read.
    pub fn from_timer(text: &str) -> Option<Self> {
        let text = text.to_ascii_lowercase();
        let mut fields = ["0", "0", "*", "*", "*"];
        let mut is_read = false;
        for word in text.split_whitespace() {
            if let Some(calendar) = Self::from_word(word) {
                return Some(calendar);
            } else if let Some((hours, rest)) = word.split_once(':') {
                fields[0] = rest.split(':').next()?;
                fields[1] = hours;
            } else if !word.starts_with(|c: char| c.is_ascii_alphabetic()) {
                let mut parts = word.rsplit('-');
                (fields[2], fields[3]) = (parts.next()?, parts.next()?);
                if parts.next().is_some_and(|year| year != "*") {
                    return None;
                }
            } else if !is_read {
                fields[4] = word.trim_end_matches(',');
            }
            is_read = true;
        }
        if is_read { Self::from_fields(fields) } else { None }
    }

    fn from_word(word: &str) -> Option<Self> {
        Self::from_cron(match word {
            "minutely" => "* * * * *",
            "hourly" => "0 * * * *",
            "daily" | "midnight" => "0 0 * * *",
            "weekly" => "0 0 * * 0",
            "monthly" => "0 0 1 * *",
            "quarterly" => "0 0 1 */3 *",
            "yearly" | "annually" => "0 0 1 1 *",
            _ => return None,
        })
    }

    fn from_fields([minutes, hours, days, months, weekdays]: [&str; 5]) -> Option<Self> {
        let weekdays = field(weekdays, 0, 7, &WEEKDAYS)?;
        Some(Self {
            minutes: field(minutes, 0, 59, &[])?,
            hours: field(hours, 0, 23, &[])?,
            days: field(days, 1, 31, &[])?,
            months: field(months, 1, 12, &MONTHS)?,
            // Sunday is both 0 and 7.
            weekdays: weekdays | (weekdays >> 7),
            takes_either_day: false,
        })
    }

    fn runs_on(&self, day: Date) -> bool {
        let has = |bits: u64, value: i8| (bits >> value) & 1 == 1;
        let by_day = has(self.days, day.day());
        let by_weekday = has(self.weekdays, day.weekday().to_sunday_zero_offset());
        has(self.months, day.month())
            && if self.takes_either_day { by_day || by_weekday } else { by_day && by_weekday }
    }

    fn runs_at(&self, minute_of_day: u64) -> bool {
        (self.hours >> (minute_of_day / 60)) & (self.minutes >> (minute_of_day % 60)) & 1 == 1
    }
}

/// `names` stand for the values from `first` on.
fn field(text: &str, first: usize, last: usize, names: &[&str]) -> Option<u64> {
    let value = |word: &str| {
        let named = names.iter().position(|name| word.starts_with(name)).map(|index| index + first);
        named.or_else(|| word.parse().ok()).filter(|value| (first..=last).contains(value))
    };
    text.split(',').try_fold(0, |bits, part| {
        let (range, step) = part.split_once('/').map_or((part, None), |(range, step)| (range, Some(step)));
        let (from, to) = match range.split_once("..").or(range.split_once('-')) {
            Some((from, "sun")) => (value(from)?, last),
            Some((from, to)) => (value(from)?, value(to)?),
            None if matches!(range, "*" | "?") => (first, last),
            None => (value(range)?, if step.is_some() { last } else { value(range)? }),
        };
        let step = step.map_or(Some(1), |step| step.parse().ok()).filter(|step| *step > 0 && from <= to)?;
        Some((from..=to).step_by(step).fold(bits, |bits, value| bits | (1 << value)))
    })
}

/// The longest time in which none of them runs. `None` if they never run twice.
pub(super) fn longest_gap(calendars: &[Calendar]) -> Option<Span> {
    let calendars = &calendars[..calendars.len().min(SCHEDULES_MAX)];
    // For each set of schedules that share a day: the first run, the last run, and the longest gap between.
    let mut days: HashMap<Vec<bool>, Option<(u64, u64, u64)>> = HashMap::new();
    let mut previous = None;
    let mut longest = 0;
    let dates = std::iter::successors(Some(date(2024, 1, 1)), |day| day.tomorrow().ok()).take(DAYS_TRIED);
    for (midnight, day) in (0..).step_by(1440).zip(dates) {
        let running = calendars.iter().map(|calendar| calendar.runs_on(day)).collect();
        let runs = days.entry(running).or_insert_with_key(|running| {
            let is_run =
                |minute: &u64| calendars.iter().zip(running).any(|(it, runs)| *runs && it.runs_at(*minute));
            let minutes: Vec<u64> = (0..1440).filter(is_run).collect();
            let gap = minutes.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0);
            Some((*minutes.first()?, *minutes.last()?, gap))
        });
        if let Some((first, last, gap)) = *runs {
            longest = longest.max(gap).max(previous.map_or(0, |previous| midnight + first - previous));
            previous = Some(midnight + last);
        }
    }
    if longest > 0 { Some(Span::from_secs(longest * 60)) } else { None }
}

/// A duration as systemd, PostgreSQL and Go write it, such as `1h 30min`. A bare number is seconds.
pub(crate) fn duration(text: &str) -> Option<Span> {
    let mut rest = text.trim();
    let mut seconds = None;
    while !rest.is_empty() {
        let after = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
        let number: f64 = rest[..rest.len() - after.len()].parse().ok()?;
        let after = after.trim_start();
        rest = after.trim_start_matches(|c: char| c.is_ascii_alphabetic());
        let unit = match &after[..after.len() - rest.len()] {
            "ms" | "msec" => 0.001,
            "" | "s" | "sec" | "second" | "seconds" => 1.0,
            "m" | "min" | "minute" | "minutes" => 60.0,
            "h" | "hr" | "hour" | "hours" => 3600.0,
            "d" | "day" | "days" => 86_400.0,
            "w" | "week" | "weeks" => 604_800.0,
            _ => return None,
        };
        seconds = Some(seconds.unwrap_or(0.0) + number * unit);
        rest = rest.trim_start();
    }
    seconds.filter(|seconds| *seconds < 1e10).map(|seconds| Span::from_ms((seconds * 1e3) as u64))
}

pub(crate) fn cron_schedule(text: &str) -> Schedule {
    Calendar::from_cron(text).map_or(Schedule::Unknown, |calendar| schedule(&[calendar]))
}

pub(super) fn schedule(calendars: &[Calendar]) -> Schedule {
    let never = Schedule::Never {
        reason: "its schedule names a date that does not exist",
        advice: "Correct the date.",
    };
    longest_gap(calendars).map_or(never, Schedule::Every)
}
