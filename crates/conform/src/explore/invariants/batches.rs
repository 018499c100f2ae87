//! An item of a batch gets the result that it gets as a request of its own.

use crate::explore::case::{Case, Relation};
use crate::explore::invariant::Invariant;
use crate::explore::request::Argument;
use crate::explore::session::{Exchange, Session};
use crate::explore::vocabulary::VOCABULARY;
use serde_json::Value;

const BATCH: &str = "batch_input";

pub fn check(session: &mut Session, single: &Exchange) -> Option<()> {
    let request = &single.request;
    session.description.0.get(&request.operation)?.fields.get(BATCH)?;
    // Only a request without chance in its result can be compared.
    if !single.response.is_success()
        || request.arguments.contains_key(BATCH)
        || !VOCABULARY.is_view(&request.operation)
    {
        return None;
    }
    let item = request.fields().map(|(name, argument)| (name.clone(), argument.clone())).collect();
    let batch = session.send(request.clone().with(BATCH, Argument::List(vec![Argument::Map(item)])))?;
    let result = |name: &str| batch.id.at(&["data", "batch_results", "0", name]);
    if !batch.response.is_success() {
        return None;
    }
    batch.response.at(&["data", "batch_results"]).as_array()?;
    session.tally.checked(Invariant::TakesEffect);
    for name in single.response.at(&["data"]).as_object()?.keys() {
        let case = Case::new(Invariant::TakesEffect, format!("{} {name} in a batch", request.operation));
        // An item can lack a field that a request may leave out. The server then says so.
        let case = case.when(Relation::Equals.of(result("error"), Value::Null));
        let case = case.when(Relation::Differs.of(result(name), single.id.at(&["data", name])));
        session.suspect(case.keeping(batch.request.arguments.keys()));
    }
    Some(())
}
