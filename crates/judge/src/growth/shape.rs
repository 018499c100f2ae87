//! The shape of a series: level, steadily rising, or rising in a way that may end. Knows nothing of servers.
//!
//! Neighbouring samples are not independent, so a window is cut into twelve bins, and their lower quartiles
//! are fitted. That removes spikes and the teeth of a garbage collector. Each half of the window gets a line,
//! and the scatter around the lines gives the error of their slopes. A leak has the same slope in both
//! halves, and a cache does not.

/// Milliseconds and a value.
pub type Point = (f64, f64);

const BINS: usize = 12;
/// One for each bin, after the first quarter.
pub const POINTS_MIN: usize = 18;
/// The first quarter of a series is its warm-up.
const WINDOW: f64 = 0.75;
/// The second half of a steady rise has at least this share of the first half's slope.
const STEADY: f64 = 0.8;
/// A logarithm has 0.54 of it. The share must be above this one by more than its error.
const SLOWING: f64 = 0.6;
/// A rise that began later than this share before the end may be a passing event.
const LATE_MIN: f64 = 0.125;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Level,
    /// It still rises at the end, but slows down or is irregular.
    Rising,
    Steady,
}

/// The second half of the window that decided.
#[derive(Clone, Copy, Debug)]
pub struct Shape {
    pub kind: Kind,
    /// Where the whole window begins.
    pub from_ms: f64,
    pub middle_ms: f64,
    pub until_ms: f64,
    /// The value of the line at the end.
    pub value: f64,
    /// Per millisecond.
    pub slope: f64,
    /// The steepest slope that the data allow.
    pub slope_max: f64,
}

/// `points` are in order of time, and at least [`POINTS_MIN`]. A rise below `material` in half a window does
/// not count. No window is shorter than that of a series of `span_min_ms`.
pub fn classify(points: &[Point], material: f64, span_min_ms: f64) -> Shape {
    let mut length = (points.len() as f64 * WINDOW) as usize;
    let mut shape = fit(&points[points.len() - length..], material);
    // Ever shorter windows at the end find a rise that began late.
    while shape.kind != Kind::Steady && length / 2 >= BINS {
        length /= 2;
        let (before, window) = points.split_at(points.len() - length);
        let late = fit(window, material);
        let span_ms = late.until_ms - late.from_ms;
        if span_ms < span_min_ms * WINDOW {
            break;
        }
        let highest = before.chunks(length / BINS).map(|bin| floor(bin).1).fold(0.0, f64::max);
        // One tooth of a slow saw is no new high. The end of a cache's curve is no steeper than what came
        // before.
        let is_new = late.value - highest > late.slope * span_ms / 2.0
            && late.slope > 2.0 * FittedLine::through(&floors(&before[before.len() - length..])).slope;
        if is_new && late.kind != Kind::Level {
            let is_long = length as f64 >= points.len() as f64 * LATE_MIN;
            shape = Shape { kind: if is_long { late.kind } else { Kind::Rising }, ..late };
        }
    }
    shape
}

fn fit(window: &[Point], material: f64) -> Shape {
    let bins = floors(window);
    let (early, late) = bins.split_at(BINS / 2);
    let whole = FittedLine::through(&bins[..]);
    let early = FittedLine::through(early);
    let late = FittedLine::through(late);
    let from_ms = window[0].0;
    let middle_ms = window[window.len() / 2].0;
    let until_ms = window[window.len() - 1].0;
    let material_slope = material / (until_ms - middle_ms).max(1.0);

    let rises = |line: &FittedLine, errors: f64| line.slope > material_slope.max(errors * line.error);
    let upper = late.slope + 2.0 * late.error;
    let has_ended = !rises(&late, 3.0) && (!rises(&whole, 4.0) || upper < early.slope / 4.0);
    let is_level = upper < material_slope || has_ended;
    // The whole must rise too, because two teeth of a saw have the same slope.
    let is_steady = rises(&late, 3.0)
        && rises(&early, 3.0)
        && late.slope >= STEADY * early.slope
        && late.slope - SLOWING * early.slope >= 1.5 * late.error.hypot(SLOWING * early.error)
        && whole.slope >= SLOWING * early.slope;
    // A rise that is too small to be called a leak still counts here. Both lines bound a rise that lasts,
    // unless the second half is clearly steeper.
    let bound = |line: &FittedLine| line.slope.max(0.0) + 3.0 * line.error;
    let is_steeper = late.slope - 2.0 * late.error > bound(&whole);
    let unseen = if is_steeper { bound(&late) } else { bound(&late).min(bound(&whole)) };
    let beside_step = range_beside_one_step(&bins);
    let (kind, slope_max) = match () {
        () if is_steady => (Kind::Steady, upper),
        // The step hides its own bin and the worst of the noise, and the floors lack half a bin at each end.
        () if beside_step < material => (Kind::Level, unseen.min(2.0 * beside_step / (until_ms - from_ms))),
        () if is_level => (Kind::Level, unseen),
        () => (Kind::Rising, upper.max(whole.slope)),
    };
    let slope = if kind == Kind::Rising && !rises(&late, 3.0) { whole.slope } else { late.slope };
    Shape { kind, from_ms, middle_ms, until_ms, value: late.at(until_ms).max(0.0), slope, slope_max }
}

/// How much it varies before and after one step, as when a pool of connections has grown.
fn range_beside_one_step(bins: &[Point]) -> f64 {
    let range = |part: &[Point]| {
        let values = || part.iter().map(|bin| bin.1);
        values().fold(f64::MIN, f64::max) - values().fold(f64::MAX, f64::min)
    };
    (1..BINS - 1).map(|step| range(&bins[..step]) + range(&bins[step..])).fold(f64::MAX, f64::min)
}

fn floors(window: &[Point]) -> Vec<Point> {
    let edge = |bin: usize| bin * window.len() / BINS;
    (0..BINS).map(|bin| floor(&window[edge(bin)..edge(bin + 1)])).collect()
}

/// The time is the lower quartile too, so that the floors of a rising line lie on it.
fn floor(bin: &[Point]) -> Point {
    let lower_quartile = |of: fn(&Point) -> f64| quantile(bin.iter().map(of), 0.25);
    (lower_quartile(|point| point.0), lower_quartile(|point| point.1))
}

/// Interpolated; not a number without values.
pub fn quantile(values: impl IntoIterator<Item = f64>, share: f64) -> f64 {
    let mut sorted: Vec<f64> = values.into_iter().collect();
    sorted.sort_by(f64::total_cmp);
    let Some(last) = sorted.len().checked_sub(1) else { return f64::NAN };
    let index = last as f64 * share;
    let below = sorted[index.floor() as usize];
    let above = sorted[index.ceil() as usize];
    below + (above - below) * index.fract()
}

/// A line of least squares.
struct FittedLine {
    centre: Point,
    slope: f64,
    /// The standard error of the slope.
    error: f64,
}

impl FittedLine {
    fn through(points: &[Point]) -> Self {
        let sum = |term: &dyn Fn(&Point) -> f64| points.iter().map(term).sum::<f64>();
        let count = points.len() as f64;
        let centre = (sum(&|point| point.0) / count, sum(&|point| point.1) / count);
        let spread = sum(&|point| (point.0 - centre.0).powi(2)).max(1.0);
        let slope = sum(&|point| (point.0 - centre.0) * (point.1 - centre.1)) / spread;
        let line = Self { centre, slope, error: 0.0 };
        let scatter = sum(&|point| (point.1 - line.at(point.0)).powi(2)) / (count - 2.0);
        Self { error: (scatter / spread).sqrt(), ..line }
    }

    fn at(&self, t_ms: f64) -> f64 {
        self.centre.1 + self.slope * (t_ms - self.centre.0)
    }
}
