//! Two requests at once must end as one of their orders would. The server itself shows what each order gives.

use crate::explore::case::{Case, Condition, Order};
use crate::explore::invariant::Invariant;
use crate::explore::player::Responses;
use crate::explore::request::{Action, Method, Operation, Reference, Request, Role, Step, StepId};
use crate::explore::response::{NO_RESPONSE, Response, is_same};
use crate::explore::session::Session;
use crate::explore::vocabulary::VOCABULARY;
use std::time::{Duration, Instant};

const PAIRS: usize = 25;
const ATTEMPTS: usize = 3;
/// No further pair is begun after this time.
const TIME_MAX: Duration = Duration::from_secs(12);

pub fn run(session: &mut Session, deadline: Instant) {
    let deadline = deadline.min(Instant::now() + TIME_MAX);
    let repertoire = session.generator.repertoire;
    let mounts = &repertoire.area.mounts;
    session.send_all(mounts.iter().map(|mount| mount.request(Method::Post)));
    for example in &repertoire.examples {
        if let Some(sent) = session.generator.example(example).and_then(|request| session.send(request)) {
            session.generator.learn(sent.id, &sent.request, &sent.response);
        }
    }
    for _ in 0..PAIRS {
        if Instant::now() < deadline
            && let Some(case) = (0..20).find_map(|_| draw(session))
        {
            try_pair(session, case);
        }
    }
}

/// The set-up, two writes, the reads near them, and the requests that undo it all.
fn draw(session: &mut Session) -> Option<Case> {
    let generator = &mut session.generator;
    // An update is most easily lost in a setting, which is read, changed and written.
    let wants_setting = generator.chance(60);
    let is_setting = |operation: &Operation| {
        operation.method.has_body() && session.description.has(Method::Get, &operation.path)
    };
    let operation = (0..10)
        .map(|_| generator.next_operation())
        .find(|operation| !wants_setting || is_setting(operation))?;
    let rival = if generator.chance(65) { operation } else { generator.neighbour(operation) };
    let is_plain = !wants_setting && generator.chance(50);
    let first = generator.draw(operation, is_plain)?;
    let mut second = generator.draw(rival, is_plain)?;
    for name in operation.parameters().filter(|name| rival.has_parameter(name)) {
        second = second.with(name, first.arguments[name].clone());
    }
    if session.player.cluster.has_standby() {
        second.node = Role::Standby;
    }
    let can_race = |request: &Request| {
        !VOCABULARY.is_view(&request.operation) && !VOCABULARY.works_in_background(request)
    };
    if !can_race(&first) || !can_race(&second) {
        return None;
    }
    let mut names = [operation.to_string(), rival.to_string()];
    names.sort();
    let mut case = Case::new(Invariant::Serializable, names.join(" and "));
    let reads = generator.views_near(&first);
    let mounts = &generator.repertoire.area.mounts;
    let mut undo = Vec::new();
    for request in session.steps.iter().filter_map(Step::request).chain([&first, &second]).rev() {
        let mut delete = request.redirected(&request.operation)?;
        delete.operation.method = Method::Delete;
        let goes_with_mount = mounts.iter().any(|mount| request.operation.path.starts_with(&mount.0));
        if !goes_with_mount
            && session.description.0.contains_key(&delete.operation)
            && !undo.contains(&delete)
        {
            undo.push(delete);
        }
    }
    let start = session.steps.last().map_or(0, |step| step.id.0 + 1);
    let requests = [first, second].into_iter().chain(reads).chain(undo);
    case.steps = session.steps.clone();
    case.steps.extend(
        requests.zip(start..).map(|(request, id)| Step { id: StepId(id), action: Action::Send(request) }),
    );
    case.race = Some(StepId(start));
    Some(case)
}

fn try_pair(session: &mut Session, mut case: Case) -> Option<()> {
    let pair = [case.race?, StepId(case.race?.0 + 1)];
    let accepted =
        |responses: &Responses| pair.map(|step| responses.get(step).is_some_and(Response::is_success));
    // The first round clears away what came before.
    let warm_up = case.play(&mut session.player, Order::AsWritten);
    if !accepted(&warm_up)[0] {
        return None;
    }
    let orders = [Order::AsWritten, Order::Swapped];
    let earlier = orders.map(|order| case.play(&mut session.player, order));
    let races: Vec<_> = (0..ATTEMPTS).map(|_| case.play(&mut session.player, Order::Together)).collect();
    let later = orders.map(|order| case.play(&mut session.player, order));
    let is_read =
        |step: &&Step| step.id > pair[1] && step.request().is_some_and(|read| read.operation.method.reads());
    let observed: Vec<_> =
        pair.into_iter().chain(case.steps.iter().filter(is_read).map(|step| step.id)).collect();
    for race in races {
        session.tally.checked(Invariant::Serializable);
        let statuses = pair.map(|step| Condition::as_seen(step.at(&["status"]), &race));
        let is_dropped = |responses: &Responses| {
            pair.iter()
                .filter_map(|&step| responses.get(step))
                .any(|response| response.status() == NO_RESPONSE)
        };
        if is_dropped(&race) && !earlier.iter().any(is_dropped) {
            case.invariant = Invariant::Responds;
        } else if accepted(&race) == [true, true]
            && let [Some(first), Some(second)] =
                [0, 1].map(|order| witness(&observed, &race, [&earlier[order], &later[order]]))
        {
            // A server may refuse one of two racing requests as a conflict, so only two successes are judged.
            case.conditions = vec![Condition::as_seen(first, &race), Condition::as_seen(second, &race)];
        } else {
            continue;
        }
        case.conditions.extend(statuses);
        if session.is_new(&case) {
            session.suspects.push(case);
        }
        break;
    }
    Some(())
}

/// A part of a response on which both runs of an order agree, and the race does not.
fn witness(observed: &[StepId], race: &Responses, runs: [&Responses; 2]) -> Option<Reference> {
    observed.iter().rev().find_map(|&step| {
        let raced = race.get(step)?;
        let first = runs[0].get(step)?;
        let second = runs[1].get(step)?;
        // Whether a success has a body, such as a warning that nothing was left to do, does not matter.
        if first.is_success() && raced.is_success() && first.status() != raced.status() {
            return None;
        }
        let mut parts = first.differences(raced).into_iter();
        parts.find(|keys| is_same(first.at(keys), second.at(keys))).map(|keys| step.at(&keys))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_what_an_order_repeats_can_speak_against_it() {
        let read = |id, ttl| {
            Responses([(StepId(1), Response::new(200, json!({ "data": { "id": id, "ttl": ttl } })))].into())
        };
        let against = |race| witness(&[StepId(1)], &race, [&read("a", 60), &read("b", 60)]);
        assert_eq!(against(read("c", 60)), None);
        assert_eq!(against(read("c", 0)), Some(StepId(1).at(&["data", "ttl"])));
    }
}
