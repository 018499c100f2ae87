//! A real Redis is started, searched, killed and brought back.

use std::path::Path;
use vaultquake_conform::redis::{Redis, RedisAddress, RedisSession, RedisWatch};

pub async fn starts_shows_its_contents_and_ends(program: &Path) {
    let private = tempfile::tempdir().unwrap();
    let mut redis = Redis::start(program, private.path()).await.unwrap();
    let without = RedisAddress::new(&redis.url(), None).unwrap();
    assert!(RedisSession::open(&without).await.is_err(), "it asks for a password");
    let watch = RedisWatch::begin(redis.address()).await.unwrap();
    let mut session = RedisSession::open(redis.address()).await.unwrap();
    for command in [
        &["SET", "plain", "first-value"][..],
        &["HSET", "hash", "field", "second-value"],
        &["RPUSH", "list", "third-value"],
        &["SELECT", "3"],
        &["ZADD", "ordered", "1", "fourth-value"],
        &["SET", "short-lived", "fifth-value"],
        &["DEL", "short-lived"],
        &["PUBLISH", "channel", "sixth-value"],
    ] {
        session.send(command).await.unwrap();
    }
    let stored = RedisSession::open(redis.address()).await.unwrap().everything().await.unwrap();
    let holds = |value: &str| stored.iter().any(|stored| stored.holds(value.as_bytes()));
    let values = ["first-value", "second-value", "third-value", "fourth-value", "hash", "field"];
    assert!(values.iter().all(|value| holds(value)), "{stored:?}");
    assert!(!holds("fifth-value"));
    let heard = watch.end().await.unwrap();
    assert!(heard.bytes.windows(11).any(|part| part == b"fifth-value"));
    assert_eq!(heard.published, [("channel".to_owned(), b"sixth-value".to_vec())]);
    redis.kill().await.unwrap();
    assert!(RedisSession::open(redis.address()).await.is_err());
    redis.bring_back().await.unwrap();
    let mut session = RedisSession::open(redis.address()).await.unwrap();
    assert!(session.everything().await.unwrap().is_empty());
    drop(redis);
    assert!(!private.path().join("redis").exists());
}
