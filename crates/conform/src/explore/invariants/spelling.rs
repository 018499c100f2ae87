//! What is refused is also refused when a value is written in another way that means the same.

use crate::explore::case::Case;
use crate::explore::invariant::Invariant;
use crate::explore::request::Argument;
use crate::explore::session::{Exchange, Session};
use crate::explore::vocabulary::VOCABULARY;
use serde_json::Value;

/// `case` has the steps that explain the refusal. If they show that it is `due`, a space may not help either.
pub fn check(session: &mut Session, refused: &Exchange, case: Case, is_due: bool) -> Option<()> {
    let request = &refused.request;
    for (name, argument) in &request.arguments {
        let (spelling, respelt) = match argument {
            Argument::Literal(value) if VOCABULARY.caseless.fit_field(&request.operation, name) => {
                ("in capitals", in_capitals(value).into())
            }
            _ if is_due && !request.operation.has_parameter(name) => ("with a space", with_space(argument)),
            _ => continue,
        };
        let case = Case {
            invariant: Invariant::Spelling,
            subject: format!("{} {name} {spelling}", request.operation),
            ..case.clone()
        };
        if respelt == *argument || !session.is_new(&case) {
            continue;
        }
        // The first refusal may itself have changed what a second attempt finds.
        let again = session.send(request.clone()).filter(|again| again.response.is_refusal())?;
        let other = session.send(request.clone().with(name, respelt))?;
        session.tally.checked(Invariant::Spelling);
        if other.response.is_success() && *other.response.at(&["data", "valid"]) != false {
            session.suspect(case.given(&[again.id, other.id]).keeping(request.arguments.keys()));
            break;
        }
    }
    Some(())
}

fn in_capitals(value: &Value) -> Value {
    match value {
        Value::String(text) => text.to_uppercase().into(),
        Value::Array(items) => items.iter().map(in_capitals).collect(),
        other => other.clone(),
    }
}

/// Only what a response gave is padded. A name of the client's own choice would become another name.
fn with_space(argument: &Argument) -> Argument {
    match argument {
        Argument::From(_) => Argument::Joined(vec![argument.clone(), " ".into()]),
        Argument::List(items) => Argument::List(items.iter().map(with_space).collect()),
        Argument::Map(entries) => {
            Argument::Map(entries.iter().map(|(key, item)| (key.clone(), with_space(item))).collect())
        }
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explore::request::StepId;
    use serde_json::json;

    #[test]
    fn a_space_follows_only_what_a_response_gave() {
        let payload = Argument::List(vec![StepId(1).at(&["code"]).into(), "name".into()]);
        assert_eq!(with_space(&payload).resolve(&|_| Some("123".into())), Some(json!(["123 ", "name"])));
    }
}
