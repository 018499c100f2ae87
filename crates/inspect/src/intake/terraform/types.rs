//! Converts the value of a variable to its type, which also gives optional attributes their defaults.

use super::expression::Evaluator;
use super::functions;
use super::value::{Data, Value};
use hcl_edit::expr::{Expression, FuncCall, ObjectKey};

pub fn convert(value: Value, wanted: &Expression, evaluator: &Evaluator) -> Value {
    let converted = match wanted {
        Expression::Variable(name) => match (name.as_str(), &value.data) {
            ("string", Data::Number(_) | Data::Bool(_)) | ("number" | "bool", Data::Text(_)) => {
                Some(functions::call(&format!("to{}", name.as_str()), std::slice::from_ref(&value)))
            }
            _ => None,
        },
        Expression::FuncCall(wanted) => compound(&value, wanted, evaluator),
        _ => None,
    };
    converted.map(|converted| converted.within(&value)).unwrap_or(value)
}

fn compound(value: &Value, wanted: &FuncCall, evaluator: &Evaluator) -> Option<Value> {
    let inner = wanted.args.get(0)?;
    let to_inner = |item: &Value| convert(item.clone(), inner, evaluator);
    Some(match wanted.name.name.as_str() {
        "optional" if value.is_null() => to_inner(&evaluator.value(wanted.args.get(1)?)),
        "optional" => to_inner(value),
        "list" => value.items()?.iter().map(to_inner).collect(),
        "set" => functions::call("toset", &[value.items()?.iter().map(to_inner).collect()]),
        "map" => Value::map(value.entries()?.iter().map(|(key, item)| (key, to_inner(item)))),
        "object" if matches!(value.data, Data::Map(_)) => {
            let mut attributes = Vec::new();
            for (key, wanted) in inner.as_object()?.iter() {
                let ObjectKey::Ident(name) = key else { return None };
                let given = value.entries()?.get(name.as_str()).cloned().unwrap_or_else(|| Data::Null.into());
                attributes.push((name.as_str(), convert(given, wanted.expr(), evaluator)));
            }
            Value::map(attributes)
        }
        _ => return None,
    })
}
