//! A redirect of a server is a response to be judged, and following it would send a token to another address.

use super::code;

/// Downloads of servers, and the health check of a user's application. Neither sends a token.
const FOLLOWING: [&str; 2] = ["cluster::server::release::fetch", "run::client_path::application::health"];

/// A client of reqwest follows redirects unless it is told not to.
fn follows_redirects(code: &str) -> bool {
    let count = |text: &str| code.matches(text).count();
    let clients = count("reqwest::Client::builder()") + count("reqwest::ClientBuilder::new()");
    let refusals = count("Policy::none())");
    let shortcuts =
        count("reqwest::Client::new()") + count("reqwest::Client::default()") + count("reqwest::get(");
    shortcuts > 0 || clients > refusals || count(".redirect(") > refusals
}

#[test]
fn only_downloads_and_health_checks_follow_redirects() {
    let following = code().into_iter().filter(|source| follows_redirects(&source.code));
    let modules: Vec<String> = following.map(|source| source.module).collect();
    assert_eq!(modules, FOLLOWING);
}

#[test]
fn a_client_without_a_policy_follows_redirects() {
    assert!(follows_redirects("reqwest::Client::builder().build()"));
    assert!(follows_redirects("builder.redirect(Policy::limited(3))"));
    assert!(!follows_redirects("reqwest::Client::builder().redirect(Policy::none()).build()"));
}
