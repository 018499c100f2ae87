//! Terraform's functions of strings and encodings.

use super::text::{BYTES_MAX, Text, decoded};
use super::value::{Data, Value};
use regex_lite::Regex;
use serde_json::Value as Json;

/// The functions after which a text still has its gaps and its place.
pub fn rewrap(name: &str, arguments: &[Value]) -> Option<Value> {
    let value = arguments.last()?;
    let edited = |text: &Text, edit: &dyn Fn(&str) -> Option<String>| {
        let certain_part = text.certain_part.as_deref().and_then(edit);
        Some(Data::Text(Text { content: edit(&text.content)?, certain_part, ..text.clone() }.into()))
    };
    let data = match (name, &value.data) {
        ("base64encode" | "base64gzip", Data::Text(text)) => {
            Data::Encoded { text: text.clone(), is_packed: name == "base64gzip" }
        }
        ("base64encode" | "base64gzip", Data::Unknown) => return Some(value.clone()),
        ("base64decode", Data::Encoded { text, .. }) => Data::Text(text.clone()),
        ("chomp", Data::Text(text)) => {
            edited(text, &|text| Some(text.trim_end_matches(['\r', '\n']).to_owned()))?
        }
        ("trimspace", Data::Text(text)) if !text.content.starts_with(char::is_whitespace) => {
            edited(text, &|text| Some(text.trim_end().to_owned()))?
        }
        ("indent", Data::Text(text)) => {
            let spaces = " ".repeat(arguments[0].parsed::<u8>()?.into());
            edited(text, &|text| replace(text, "\n", &format!("\n{spaces}")))?
        }
        _ => return None,
    };
    Some(Value::from(data).within(value))
}

pub fn call(name: &str, arguments: &[Value]) -> Option<Value> {
    Some(match (name, arguments) {
        ("join", [separator, list]) => match list.items()? {
            [only] if only.text().is_none() => only.clone(),
            items if separator.weight().saturating_mul(items.len()) > BYTES_MAX => return None,
            items => items.iter().map(Value::written).collect::<Vec<_>>().join(&separator.text()?).into(),
        },
        ("format", [pattern, values @ ..]) => format(&pattern.text()?, values)?.into(),
        ("trimspace", [text]) => text.written().trim().into(),
        // JSON is YAML too, but only block style can follow other lines.
        ("yamlencode", [value]) if !value.is_unknown() => {
            serde_saphyr::to_string(&value.to_json()).ok()?.into()
        }
        ("jsonencode", [value]) if !value.is_unknown() => value.to_json().to_string().into(),
        ("jsondecode" | "yamldecode", [text]) => {
            Value::from(&serde_saphyr::from_str::<Json>(&text.written()).ok()?).within(text)
        }
        _ => {
            let texts = arguments.iter().map(Value::text).collect::<Option<Vec<_>>>()?;
            of_known(name, &texts.iter().map(String::as_str).collect::<Vec<_>>())?
        }
    })
}

fn of_known(name: &str, texts: &[&str]) -> Option<Value> {
    Some(match (name, texts) {
        ("length", [text]) => text.chars().count().into(),
        ("lower", [text]) => text.to_lowercase().into(),
        ("upper", [text]) => text.to_uppercase().into(),
        ("trim", [text, cut]) => text.trim_matches(|c| cut.contains(c)).into(),
        ("trimprefix", [text, prefix]) => text.strip_prefix(prefix).unwrap_or(text).into(),
        ("trimsuffix", [text, suffix]) => text.strip_suffix(suffix).unwrap_or(text).into(),
        ("startswith", [text, prefix]) => text.starts_with(prefix).into(),
        ("endswith", [text, suffix]) => text.ends_with(suffix).into(),
        ("strcontains", [text, part]) => text.contains(part).into(),
        ("split", [separator, text]) if !separator.is_empty() => text.split(separator).collect(),
        ("replace", [text, old, new]) => replace(text, old, new)?.into(),
        ("base64decode", [text]) => decoded(text)?.into(),
        ("substr", [text, from, length]) => {
            let length = if *length == "-1" { usize::MAX } else { length.parse().ok()? };
            text.chars().skip(from.parse().ok()?).take(length).collect::<String>().into()
        }
        ("regex" | "regexall", [pattern, text]) => {
            let pattern = Regex::new(pattern).ok().filter(|pattern| pattern.captures_len() == 1)?;
            let all: Value = pattern.find_iter(text).map(|found| found.as_str()).collect();
            if name == "regex" { all.index(&0.into()) } else { all }
        }
        _ => return None,
    })
}

fn replace(text: &str, old: &str, new: &str) -> Option<String> {
    let fits = |matches: usize| matches.saturating_mul(new.len()) <= BYTES_MAX;
    match old.strip_circumfix('/', '/') {
        Some(pattern) if fits(text.len()) => {
            Some(Regex::new(pattern).ok()?.replace_all(text, new).into_owned())
        }
        Some(_) => None,
        None => {
            if fits(text.matches(old).count()) {
                Some(text.replace(old, new))
            } else {
                None
            }
        }
    }
}

fn format(pattern: &str, values: &[Value]) -> Option<String> {
    let mut values = values.iter();
    let mut result = String::new();
    let mut rest = pattern;
    while let Some((before, after)) = rest.split_once('%') {
        let (width, after) = after.split_at(after.find(|c: char| !c.is_ascii_digit())?);
        let (verb, after) = after.split_at_checked(1)?;
        result += before;
        result += &match (width, verb) {
            ("", "%") => "%".to_owned(),
            ("", "s" | "d" | "v" | "t") => values.next()?.written(),
            ("", "q") => Json::from(values.next()?.written()).to_string(),
            (_, "d") if width.starts_with('0') => {
                format!("{:01$}", values.next()?.parsed::<i64>()?, usize::from(width.parse::<u8>().ok()?))
            }
            _ => return None,
        };
        rest = after;
    }
    Some(result + rest)
}
