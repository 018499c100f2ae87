//! Reads PromQL far enough to check its syntax, to find its selectors and to scale its times. The names of
//! functions and the types of their arguments are left to Prometheus, because they differ between its
//! versions.

use crate::error::{Error, Result};
use crate::{QuantityError, Span, bail};
use std::ops::Range;

const DEPTH_MAX: usize = 64;
/// The longer ones come first.
const OPERATORS: [&str; 16] =
    ["==", "!=", "<=", ">=", "<", ">", "+", "-", "*", "/", "%", "^", "and", "or", "unless", "atan2"];
/// Prometheus refuses an offset or a step of zero.
const STEP_MIN: Span = Span::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Selector {
    /// Empty if only labels select the series.
    pub metric: String,
    /// As written, with its labels: `up{job="vault"}`.
    pub text: String,
}

/// A duration as Prometheus writes it, which also knows weeks, years and a bare `0`.
///
/// # Errors
/// The text is no duration.
pub fn prometheus_duration(text: &str) -> Result<Span, QuantityError> {
    let mut rest = text.trim();
    let mut days = 0u64;
    for (unit, length) in [('y', 365), ('w', 7)] {
        if let Some((count, after)) = rest.split_once(unit)
            && let Ok(count) = count.parse::<u16>()
        {
            rest = after;
            days += u64::from(count) * length;
        }
    }
    let is_unit = |letters: &str| ["", "ms", "s", "m", "h", "d"].contains(&letters);
    if !rest.split(|c: char| !c.is_ascii_alphabetic()).all(is_unit) {
        let reason = "Prometheus has the units ms, s, m, h, d, w and y; write for example 5m";
        return Err(QuantityError(format!("`{text}` is not a duration: {reason}")));
    }
    let is_done = rest == "0" || (rest.is_empty() && !text.trim().is_empty());
    let short: Span = if is_done { Span::default() } else { rest.parse()? };
    Ok(Span(short.0 + Span::from_secs(days * 86_400).0))
}

/// The expression with every window, such as `[5m]`, and every offset scaled. No window becomes shorter than
/// `shortest`.
///
/// # Errors
/// The expression has a syntax error.
pub fn scaled_expression(expr: &str, scale: f64, shortest: Span) -> Result<String, String> {
    let mut scaled = String::new();
    let mut copied = 0;
    for Time { range, length, is_window } in parse(expr)?.times {
        let least = if is_window { shortest } else { STEP_MIN };
        scaled += &format!("{}{}", &expr[copied..range.start], Span(length.0.mul_f64(scale)).max(least));
        copied = range.end;
    }
    Ok(scaled + &expr[copied..])
}

/// The longest window or offset of an expression.
pub(super) fn lookback(expr: &str) -> Span {
    let times = parse(expr).map(|parsed| parsed.times).unwrap_or_default();
    times.into_iter().map(|time| time.length).max().unwrap_or_default()
}

/// Empty if the expression has a syntax error.
pub(super) fn selectors_of(expr: &str) -> Vec<Selector> {
    parse(expr).map(|parsed| parsed.selectors).unwrap_or_default()
}

struct Time {
    range: Range<usize>,
    length: Span,
    is_window: bool,
}

#[derive(Default)]
struct Parser<'t> {
    text: &'t str,
    at: usize,
    depth: usize,
    selectors: Vec<Selector>,
    times: Vec<Time>,
}

fn parse(text: &str) -> Result<Parser<'_>> {
    let mut parser = Parser { text, ..Parser::default() };
    parser.expression()?;
    if parser.rest().is_empty() { Ok(parser) } else { Err(parser.expected("an operator")) }
}

fn is_of_a_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_' || c == ':'
}

impl<'t> Parser<'t> {
    /// What follows, after blanks and comments.
    fn rest(&mut self) -> &'t str {
        let mut rest = self.text[self.at..].trim_start();
        while rest.starts_with('#') {
            rest = rest.split_once('\n').map_or("", |(_, next)| next).trim_start();
        }
        self.at = self.text.len() - rest.len();
        rest
    }

    fn expected(&mut self, what: &str) -> Error {
        let message = match self.rest().lines().next() {
            None => format!("the expression ends where {what} is expected"),
            Some(line) => format!("{what} is expected at `{}`", line.chars().take(20).collect::<String>()),
        };
        message.into()
    }

    /// Takes a sign, or a whole keyword in any case.
    fn take(&mut self, token: &str) -> bool {
        let is_next = self.rest().split_at_checked(token.len()).is_some_and(|(next, after)| {
            next.eq_ignore_ascii_case(token)
                && !(token.ends_with(char::is_alphanumeric) && after.starts_with(is_of_a_name))
        });
        self.at += if is_next { token.len() } else { 0 };
        is_next
    }

    fn take_any(&mut self, tokens: &[&str]) -> bool {
        tokens.iter().any(|token| self.take(token))
    }

    fn need(&mut self, token: &str) -> Result<()> {
        if self.take(token) { Ok(()) } else { Err(self.expected(&format!("`{token}`"))) }
    }

    fn take_while(&mut self, fits: impl Fn(char) -> bool) -> &'t str {
        let rest = self.rest();
        let taken = &rest[..rest.find(|c| !fits(c)).unwrap_or(rest.len())];
        self.at += taken.len();
        taken
    }

    /// Whether there was a string.
    fn string(&mut self) -> Result<bool> {
        let mut chars = self.rest().char_indices();
        let Some((_, quote @ ('"' | '\'' | '`'))) = chars.next() else { return Ok(false) };
        while let Some((index, c)) = chars.next() {
            if c == quote {
                self.at += index + 1;
                return Ok(true);
            } else if c == '\\' && quote != '`' {
                chars.next();
            }
        }
        Err("a quote is never closed".into())
    }

    /// Entries with commas between them, up to the closing sign.
    fn list(&mut self, close: &str, entry: fn(&mut Self) -> Result<()>) -> Result<()> {
        while !self.take(close) {
            entry(self)?;
            if !self.take(",") {
                return self.need(close);
            }
        }
        Ok(())
    }

    fn label(&mut self) -> Result<()> {
        let is_there = self.string()? || !self.take_while(is_of_a_name).is_empty();
        if is_there { Ok(()) } else { Err(self.expected("the name of a label")) }
    }

    /// One of these keywords with its labels, if it follows.
    fn clause(&mut self, keywords: &[&str]) -> Result<bool> {
        if !self.take_any(keywords) {
            return Ok(false);
        }
        self.need("(")?;
        self.list(")", Self::label).map(|()| true)
    }

    fn matcher(&mut self) -> Result<()> {
        let is_quoted = self.rest().starts_with(['"', '\'', '`']);
        self.label()?;
        match self.take_any(&["=~", "!~", "!=", "="]) {
            true if self.string()? => Ok(()),
            true => Err(self.expected("a value in quotes")),
            false if is_quoted => Ok(()),
            false => Err(self.expected("`=`")),
        }
    }

    fn expression(&mut self) -> Result<()> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            bail!("the expression has more than {DEPTH_MAX} levels");
        }
        loop {
            while self.take_any(&["+", "-"]) {}
            self.operand()?;
            self.modifiers()?;
            if !self.take_any(&OPERATORS) {
                self.depth -= 1;
                return Ok(());
            }
            self.take("bool");
            self.clause(&["on", "ignoring"])?;
            if self.take_any(&["group_left", "group_right"]) && self.take("(") {
                self.list(")", Self::label)?;
            }
        }
    }

    fn operand(&mut self) -> Result<()> {
        if self.take("(") {
            self.expression()?;
            return self.need(")");
        }
        if self.rest().starts_with(|c: char| c.is_ascii_digit() || c == '.') {
            // The sign of an exponent is then read as an operator, which does no harm.
            self.take_while(|c| is_of_a_name(c) || c == '.');
            return Ok(());
        }
        if self.string()? || self.take_any(&["inf", "nan"]) {
            return Ok(());
        }
        let start = self.at;
        let name = self.take_while(is_of_a_name);
        let mut end = self.at;
        if !name.is_empty() && (self.clause(&["by", "without"])? || self.rest().starts_with('(')) {
            self.need("(")?;
            self.list(")", Self::expression)?;
            return self.clause(&["by", "without"]).map(drop);
        }
        if self.take("{") {
            self.list("}", Self::matcher)?;
            end = self.at;
        } else if name.is_empty() {
            return Err(self.expected("a metric or a number"));
        }
        self.selectors.push(Selector { metric: name.to_owned(), text: self.text[start..end].to_owned() });
        Ok(())
    }

    fn modifiers(&mut self) -> Result<()> {
        loop {
            if self.take("[") {
                self.time(true, |c| !matches!(c, ']' | ':'))?;
                if self.take(":") && !self.rest().starts_with(']') {
                    self.time(false, |c| c != ']')?;
                }
                self.need("]").map_err(|_| "a `[` is never closed")?;
            } else if self.take("offset") {
                self.take("-");
                self.time(false, |c| c.is_ascii_alphanumeric())?;
            } else if self.take("@") {
                self.operand()?;
            } else {
                return Ok(());
            }
        }
    }

    fn time(&mut self, is_window: bool, fits: fn(char) -> bool) -> Result<()> {
        let text = self.take_while(fits);
        let shown = if is_window { format!("[{text}]") } else { text.to_owned() };
        let length = prometheus_duration(text).map_err(|_| format!("`{shown}` is not a duration"))?;
        self.times.push(Time { range: self.at - text.len()..self.at, length, is_window });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn scaled(expr: &str) -> Result<String, String> {
        scaled_expression(expr, 0.1, Span::from_secs(4))
    }

    #[test]
    fn only_windows_steps_and_offsets_are_scaled() {
        for (expr, expected) in [
            ("rate(a[5m]) > 0", "rate(a[30s]) > 0"),
            ("max(a[1m]) > min(b[10s])", "max(a[6s]) > min(b[4s])"),
            (r#"a{path=~"[a-z]+\"[5m]"} == 0 # [1m]"#, r#"a{path=~"[a-z]+\"[5m]"} == 0 # [1m]"#),
            (
                "max_over_time(rate(a[1w])[10m:1m] offset 10m)",
                "max_over_time(rate(a[16h48m])[1m:6s] offset 1m)",
            ),
            ("min_over_time(a[10m:])", "min_over_time(a[1m:])"),
        ] {
            assert_eq!(scaled(expr).as_deref(), Ok(expected));
        }
    }

    #[test]
    fn functions_keywords_and_labels_are_no_metrics() {
        let expr = r#"sum by (job) (rate(a{code=~"5.."}[5m])) / ON (x) group_left (y) count(b:c) without (z)
            > bool 1e-3 unless {__name__="d"} @ end() or label_replace(order, "k", "v", "l", "(.*)") < Inf"#;
        let found: Vec<_> = selectors_of(expr).into_iter().map(|it| (it.metric, it.text)).collect();
        let expected =
            [("a", r#"a{code=~"5.."}"#), ("b:c", "b:c"), ("", r#"{__name__="d"}"#), ("order", "order")];
        assert_eq!(found, expected.map(|(metric, text)| (metric.to_owned(), text.to_owned())));
    }

    #[test]
    fn syntax_errors_are_named() {
        for (expr, reason) in [
            ("up ==", "ends where a metric or a number is expected"),
            ("up = 0", "an operator is expected at `= 0`"),
            ("sum(up", "`)` is expected"),
            ("up{job=vault}", "a value in quotes"),
            ("up{job=\"vault}", "never closed"),
            ("rate(a[soon])", "`[soon]` is not a duration"),
            ("rate(a[5m", "never closed"),
            (&"(".repeat(100_000), "levels"),
        ] {
            assert!(scaled(expr).unwrap_err().contains(reason), "{reason}: {:?}", scaled(expr));
        }
    }

    #[test]
    fn durations_have_the_units_of_prometheus() {
        let seconds = |text| prometheus_duration(text).ok().map(|span| span.0.as_secs());
        assert_eq!([seconds("0"), seconds("0m"), seconds("1m30s")], [Some(0), Some(0), Some(90)]);
        assert_eq!(seconds("1y2w1d"), Some(380 * 86_400));
        assert_eq!([seconds(""), seconds("5"), seconds("w"), seconds("5min")], [None; 4]);
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn scaling_never_panics_and_keeps_the_selectors(
            expr in r#"(a|ä|sum| by |or |offset |5m|1w|\[5m\]|\{b="é"\}|[-+(){}\[\]:,"\\#@ \n]){0,8}"#,
        ) {
            if let Ok(again) = scaled(&expr) {
                prop_assert_eq!(selectors_of(&again), selectors_of(&expr));
            }
        }
    }
}
