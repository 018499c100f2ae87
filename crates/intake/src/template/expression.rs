//! Evaluates the simple expressions of templates. Anything else is unknown.

use super::variables::Variables;
use serde_json::Value;

const DEPTH_MAX: usize = 24;
/// The tokens that one template may evaluate. Variables that refer to each other could otherwise take exponential time.
const STEPS_MAX: usize = 200_000;

#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    Known(Value),
    /// No file sets the variable of this name.
    Undefined(String),
    Unknown,
}
use Outcome::{Known, Undefined, Unknown};

pub struct Evaluator<'v> {
    variables: &'v Variables,
    /// What the template sets, and what was chosen for a variable so that later conditions agree.
    pub bound: Vec<(String, Outcome)>,
    /// Whether an outcome rests on a guess, since the caller last reset it.
    pub has_guessed: bool,
    depth: usize,
    steps: usize,
}

type Tokens<'t> = std::iter::Peekable<std::vec::IntoIter<&'t str>>;

impl<'v> Evaluator<'v> {
    pub fn new(variables: &'v Variables) -> Self {
        Self { variables, bound: Vec::new(), has_guessed: false, depth: 0, steps: 0 }
    }

    pub fn evaluate(&mut self, expression: &str) -> Outcome {
        self.steps += expression.len() / 4 + 1;
        if self.steps > STEPS_MAX {
            return Unknown;
        }
        let mut tokens = tokens(expression).into_iter().peekable();
        let outcome = self.choice(&mut tokens);
        outcome.filter(|_| tokens.peek().is_none()).unwrap_or(Unknown)
    }

    /// A switch that no file sets counts as on, unless it disables something.
    pub fn is_true(&mut self, outcome: &Outcome) -> bool {
        self.has_guessed |= !matches!(outcome, Known(_));
        match outcome {
            Known(Value::Bool(flag)) => *flag,
            Known(Value::String(text)) => !matches!(&*text.to_lowercase(), "" | "false" | "no" | "off" | "0"),
            Known(Value::Array(items)) => !items.is_empty(),
            Known(value) => !value.is_null() && value != 0,
            Undefined(name) => !name.to_lowercase().contains("disable"),
            Unknown => true,
        }
    }

    /// `a if condition else b`, or `condition ? a : b`.
    fn choice(&mut self, tokens: &mut Tokens) -> Option<Outcome> {
        if self.depth >= DEPTH_MAX {
            return None;
        }
        self.depth += 1;
        let mut read = || {
            let first = self.either(tokens)?;
            let (condition, then, otherwise) = if take(tokens, &["if"]) {
                let condition = self.either(tokens)?;
                (
                    condition,
                    first,
                    if take(tokens, &["else"]) { self.choice(tokens)? } else { Known("".into()) },
                )
            } else if take(tokens, &["?"]) {
                let then = self.choice(tokens)?;
                (first, then, take(tokens, &[":"]).then(|| self.choice(tokens))??)
            } else {
                return Some(first);
            };
            Some(if self.is_true(&condition) { then } else { otherwise })
        };
        let outcome = read();
        self.depth -= 1;
        outcome
    }

    fn either(&mut self, tokens: &mut Tokens) -> Option<Outcome> {
        let mut outcome = self.both(tokens)?;
        while take(tokens, &["or", "||"]) {
            let (is_decided, has_guessed) = (self.is_true(&outcome), self.has_guessed);
            let other = self.both(tokens)?;
            if is_decided { self.has_guessed = has_guessed } else { outcome = other }
        }
        Some(outcome)
    }

    fn both(&mut self, tokens: &mut Tokens) -> Option<Outcome> {
        let mut outcome = self.comparison(tokens)?;
        while take(tokens, &["and", "&&"]) {
            let (is_decided, has_guessed) = (!self.is_true(&outcome), self.has_guessed);
            let other = self.comparison(tokens)?;
            if is_decided { self.has_guessed = has_guessed } else { outcome = other }
        }
        Some(outcome)
    }

    fn comparison(&mut self, tokens: &mut Tokens) -> Option<Outcome> {
        let mut is_negated = false;
        while take(tokens, &["not", "!"]) {
            is_negated = !is_negated;
        }
        let prefix = tokens.next_if(|token| matches!(*token, "eq" | "ne"));
        let left = self.filtered(tokens)?;
        let infix = || tokens.next_if(|token| matches!(*token, "==" | "!=" | ">" | "is" | "in" | "not"));
        let holds = match prefix.or_else(infix) {
            None if !is_negated => return Some(left),
            None => self.is_true(&left),
            Some("is") => {
                is_negated ^= take(tokens, &["not"]);
                self.has_guessed |=
                    left == Unknown || matches!(left, Undefined(_)) && self.variables.is_empty();
                match tokens.next()? {
                    "defined" => !matches!(left, Undefined(_)),
                    "undefined" => matches!(left, Undefined(_)),
                    "none" => left == Known(Value::Null),
                    _ => return None,
                }
            }
            Some(operator) => {
                is_negated ^= matches!(operator, "!=" | "ne") || operator == "not" && take(tokens, &["in"]);
                let right = self.filtered(tokens)?;
                self.compare(left, operator, right)
            }
        };
        Some(Known((holds != is_negated).into()))
    }

    fn compare(&mut self, left: Outcome, operator: &str, right: Outcome) -> bool {
        match (left, operator, right) {
            (Known(left), ">", Known(right)) => left.as_f64() > right.as_f64(),
            (Known(left), "in" | "not", Known(Value::Array(items))) => items.contains(&left),
            (Known(left), "in" | "not", Known(right)) => written(&right).contains(&written(&left)),
            (Known(left), _, Known(right)) => written(&left) == written(&right),
            (Undefined(name), "==" | "eq", Known(right)) if right != "" => {
                self.has_guessed = true;
                self.bound.push((name, Known(right)));
                true
            }
            _ => {
                self.has_guessed = true;
                operator == ">"
            }
        }
    }

    fn filtered(&mut self, tokens: &mut Tokens) -> Option<Outcome> {
        let mut outcome = self.member(tokens)?;
        while take(tokens, &["|"]) {
            let filter = tokens.next()?;
            let is_of_go = tokens.peek().is_some_and(|token| token.starts_with('"'));
            let arguments = match take(tokens, &["("]) {
                true => self.list(tokens, ")")?,
                false if is_of_go => vec![self.member(tokens)?],
                false => Vec::new(),
            };
            outcome = match (filter, outcome) {
                ("default" | "d", Undefined(_)) => arguments.into_iter().next()?,
                ("default" | "d", Known(value)) if arguments.len() > 1 && value == "" => arguments[0].clone(),
                ("bool", known @ Known(_)) => Known(self.is_true(&known).into()),
                ("lower", Known(value)) => Known(written(&value).to_lowercase().into()),
                ("string", Known(value)) => Known(written(&value).into()),
                ("to_json" | "tojson" | "quote", Known(value)) => Known(value.to_string().into()),
                ("length" | "count", Known(Value::Array(items))) => Known(items.len().into()),
                ("length" | "count", Known(Value::String(text))) => Known(text.len().into()),
                ("default" | "d" | "bool" | "lower" | "string" | "int" | "trim" | "list" | "sort", same) => {
                    same
                }
                _ => Unknown,
            };
        }
        Some(outcome)
    }

    fn member(&mut self, tokens: &mut Tokens) -> Option<Outcome> {
        let mut outcome = self.operand(tokens)?;
        loop {
            let key = if take(tokens, &["."]) {
                Known(tokens.next()?.into())
            } else if take(tokens, &["["]) {
                self.list(tokens, "]")?.pop()?
            } else if take(tokens, &["("]) {
                // `lookup('env', …)` is empty unless whoever deploys sets the variable.
                let is_of_environment = self.list(tokens, ")")?.first() == Some(&Known("env".into()));
                outcome = if is_of_environment { Undefined(String::new()) } else { Unknown };
                continue;
            } else {
                return Some(outcome);
            };
            outcome = match (outcome, key) {
                (Known(value), Known(key)) => {
                    let inner =
                        key.as_u64().map_or_else(|| value.get(written(&key)), |at| value.get(at as usize));
                    inner.map_or_else(|| Undefined(written(&key)), |inner| self.expand(inner))
                }
                (Undefined(name), Known(key)) => Undefined(format!("{name}.{}", written(&key))),
                _ => Unknown,
            };
            if let Undefined(name) = &outcome {
                outcome = self.bound_to(name).unwrap_or(outcome);
            }
        }
    }

    fn operand(&mut self, tokens: &mut Tokens) -> Option<Outcome> {
        take(tokens, &[".", "@", "$"]);
        let token = tokens.next()?;
        Some(match token {
            "(" => self.list(tokens, ")")?.pop()?,
            "[" => {
                let known = |item| if let Known(value) = item { Some(value) } else { None };
                let items: Option<Value> = self.list(tokens, "]")?.into_iter().map(known).collect();
                items.map_or(Unknown, Known)
            }
            "true" | "True" | "false" | "False" => Known(token.eq_ignore_ascii_case("true").into()),
            "null" | "None" | "nil" => Known(Value::Null),
            "var" | "Env" if take(tokens, &["."]) => self.variable(tokens.next()?),
            _ if token.starts_with(['"', '\'']) => Known(token.get(1..token.len() - 1)?.into()),
            _ if token.starts_with(|c: char| c.is_ascii_digit()) => Known(token.parse::<u64>().ok()?.into()),
            _ if token.starts_with(is_of_name) => self.variable(token),
            _ => return None,
        })
    }

    fn list(&mut self, tokens: &mut Tokens, close: &str) -> Option<Vec<Outcome>> {
        let mut items = Vec::new();
        while !take(tokens, &[close]) {
            items.push(self.choice(tokens)?);
            take(tokens, &[","]);
        }
        Some(items)
    }

    fn bound_to(&mut self, name: &str) -> Option<Outcome> {
        self.steps += self.bound.len() / 16;
        self.bound.iter().rfind(|(bound, _)| bound == name).map(|(_, outcome)| outcome.clone())
    }

    fn variable(&mut self, name: &str) -> Outcome {
        let variables = self.variables;
        let of_files = |this: &mut Self| variables.get(name).map(|value| this.expand(value));
        self.bound_to(name).or_else(|| of_files(self)).unwrap_or_else(|| Undefined(name.to_owned()))
    }

    /// In Ansible, the value of a variable is a template too.
    pub fn expand(&mut self, value: &Value) -> Outcome {
        let Some(text) = value.as_str().filter(|text| text.contains("{{") || text.contains("{%")) else {
            self.steps += value.as_str().map_or(1, |text| text.len() / 64);
            return Known(value.clone());
        };
        let mut pieces = text.trim().split("{{");
        let mut expanded = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let Some((inside, after)) = piece.split_once("}}") else { return Unknown };
            match self.evaluate(inside) {
                whole if text.trim().len() == inside.len() + 4 => return whole,
                Known(value) => expanded += &(written(&value) + after),
                _ => return Unknown,
            }
        }
        if expanded.contains("{%") { Unknown } else { Known(expanded.into()) }
    }
}

pub fn written(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Null => String::new(),
        other => other.to_string(),
    }
}

fn take(tokens: &mut Tokens, any_of: &[&str]) -> bool {
    tokens.next_if(|token| any_of.contains(token)).is_some()
}

fn is_of_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

fn tokens(expression: &str) -> Vec<&str> {
    let (mut tokens, mut rest) = (Vec::new(), expression.trim());
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '"' | '\'' => rest[1..].find(first).map_or(rest.len(), |end| end + 2),
            _ if is_of_name(first) => rest.find(|c| !is_of_name(c)).unwrap_or(rest.len()),
            _ if ["==", "!=", "&&", "||"].iter().any(|pair| rest.starts_with(pair)) => 2,
            _ => first.len_utf8(),
        };
        tokens.push(&rest[..length]);
        rest = rest[length..].trim_start();
    }
    tokens
}
