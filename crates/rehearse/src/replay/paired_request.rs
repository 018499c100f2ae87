//! Sends one request of a client to both sides, and finds out whether a difference is real.

use super::access_diff::Pair;
use super::client_identity::Client;
use super::compared_server::{Server, WITHIN};
use super::request::{FROM_BEFORE, Operation, Request, text};
use super::response::{Outcome, Response};
use super::response_content::capabilities;
use serde_json::json;
use std::borrow::Cow;
use std::time::Instant;
use vaultquake_model::Effect;

pub struct Sides<'s> {
    pub old: &'s Server,
    pub new: &'s Server,
}

/// How a request is sent and its responses are compared.
#[derive(Clone, Copy)]
pub struct Handling {
    pub is_of_kv: bool,
    pub is_repeatable: bool,
    /// See [`Pair::are_policies_tried`].
    pub are_policies_tried: bool,
}

pub enum Compared {
    Both { before: Response, after: Response, differences: Vec<(Effect, String)> },
    NoResponseBefore,
    NoResponseAfter,
}

impl Sides<'_> {
    /// What depends on the moment, such as a lease that ends, differs only once. So a request that can be
    /// repeated is.
    pub async fn compare(&self, client: &Client, request: &Request, how: Handling) -> Compared {
        match self.compare_once(client, request, how).await {
            Compared::Both { differences, .. } if !differences.is_empty() && how.is_repeatable => {
                self.compare_once(client, request, how).await
            }
            first => first,
        }
    }

    async fn compare_once(&self, client: &Client, request: &Request, how: Handling) -> Compared {
        let Handling { is_of_kv, are_policies_tried, .. } = how;
        let Some(request) = &self.filled(request).await else { return Compared::NoResponseBefore };
        let new_token = client.new_token.as_deref().or(client.token.as_deref());
        let began = Instant::now();
        let of_old =
            async { (send(self.old, client, client.token.as_deref(), request).await, began.elapsed()) };
        let (before, after) = match tokio::join!(of_old, send(self.new, client, new_token, request)) {
            ((Some(before), _), Some(after)) => (before, after),
            // What takes long on the old version may miss the limit on either.
            ((Some(_), took), None) if took < WITHIN / 4 => return Compared::NoResponseAfter,
            _ => return Compared::NoResponseBefore,
        };
        let mut is_permitted_after = false;
        if Pair::needs_permission(&before, &after) {
            let capability_response =
                send(self.new, client, new_token, &Request::bare(Operation::Capabilities, &request.path))
                    .await;
            let held = capability_response
                .map(|capability_response| capabilities(&capability_response.body["data"]))
                .unwrap_or_default();
            let needed: &[&str] = match request.operation {
                Operation::Read => &["`read`"],
                Operation::Update => &["`create`", "`update`"],
                Operation::Patch => &["`patch`"],
                Operation::Delete => &["`delete`"],
                _ => &[],
            };
            is_permitted_after = needed.iter().any(|capability| held.contains(*capability));
        }
        let mut differences = Pair {
            request,
            is_of_kv,
            before: &before,
            after: &after,
            is_permitted_after,
            are_policies_tried,
        }
        .differences();
        if request.operation == Operation::Exists
            && !matches!(after.outcome(), Outcome::Absent | Outcome::Unsupported)
        {
            differences.clear();
        }
        Compared::Both { before, after, differences }
    }

    /// Both sides get what the old one has given out.
    async fn filled<'r>(&self, request: &'r Request) -> Option<Cow<'r, Request>> {
        let Some(read) = request
            .before
            .as_ref()
            .filter(|before| before.operation == Operation::Read && before.wrap_ttl_s == 0)
        else {
            return Some(Cow::Borrowed(request));
        };
        let given = self.old.as_root(read).await?.body;
        let mut request = Request { before: None, ..request.clone() };
        for (name, value) in request.body.as_object_mut().into_iter().flatten() {
            *value = text(value).replace(FROM_BEFORE, &text(&given["data"][name])).into();
        }
        Some(Cow::Owned(request))
    }
}

async fn send(server: &Server, client: &Client, token: Option<&str>, request: &Request) -> Option<Response> {
    if let Some(before) = &request.before {
        let token_before = if before.operation == Operation::Login { None } else { token };
        let given = server.send(before, token_before).await?;
        let token = given.body["auth"]["client_token"].as_str().or(given.body["wrap_info"]["token"].as_str());
        return match token {
            Some(token) => server.send(request, Some(token)).await,
            None => Some(given),
        };
    }
    match request.operation {
        Operation::Capabilities => {
            let path = request.path.strip_prefix(&client.namespace).unwrap_or(&request.path);
            let body = json!({ "token": token, "paths": [path] });
            server.as_root(&Request::update(format!("{}sys/capabilities", client.namespace), body)).await
        }
        Operation::Exists | Operation::ReadRole => server.as_root(request).await,
        Operation::Login => server.send(request, None).await,
        _ => server.send(request, token).await,
    }
}
