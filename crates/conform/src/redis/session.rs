//! A connection that reads everything a Redis contains, whoever wrote it.

use super::RedisError;
use redis::aio::MultiplexedConnection;
use redis::{Client, ConnectionInfo, IntoConnectionInfo, Value};

/// The URL of a Redis and its password. It is cheap to clone, and the password is never printed.
#[derive(Clone)]
pub struct RedisAddress(ConnectionInfo);

/// A key with its complete value.
#[derive(Clone, PartialEq, Eq)]
pub struct Stored {
    pub key: Vec<u8>,
    /// The values, fields and members of the key, one after the other.
    pub parts: Vec<Vec<u8>>,
}

/// The types of keys, each with the command that reads the complete value.
const KINDS: [(&str, &str, &[&str]); 6] = [
    ("string", "GET", &[]),
    ("hash", "HGETALL", &[]),
    ("list", "LRANGE", &["0", "-1"]),
    ("set", "SMEMBERS", &[]),
    ("zset", "ZRANGE", &["0", "-1"]),
    ("stream", "XRANGE", &["-", "+"]),
];
const KEYS_AT_A_TIME: &str = "1000";

impl RedisAddress {
    /// `url` must not contain the password, because the URL appears in command lines.
    pub fn new(url: &str, password: Option<&str>) -> Result<Self, RedisError> {
        let info = url.into_connection_info().map_err(|error| RedisError::failed("use its URL", error))?;
        let mut login = info.redis_settings().clone();
        if let Some(password) = password {
            login = login.set_password(password);
        }
        Ok(Self(info.set_redis_settings(login)))
    }

    pub(super) fn client(&self) -> Result<Client, RedisError> {
        Client::open(self.0.clone()).map_err(|error| RedisError::failed("use its URL", error))
    }
}

pub struct RedisSession {
    connection: MultiplexedConnection,
}

impl RedisSession {
    /// Connects, and checks with a PING that Redis responds.
    pub async fn open(address: &RedisAddress) -> Result<Self, RedisError> {
        let connection = address.client()?.get_multiplexed_async_connection().await;
        let connection = connection.map_err(|error| RedisError::failed("reach it", error))?;
        let mut session = Self { connection };
        session.send(&["PING"]).await?;
        Ok(session)
    }

    /// Sends one command, given as a list of words.
    pub async fn send(&mut self, words: &[&str]) -> Result<Value, RedisError> {
        let (name, arguments) =
            words.split_first().ok_or_else(|| RedisError::failed("send a command", "it is empty"))?;
        self.run(redis::cmd(name).arg(arguments)).await
    }

    async fn run(&mut self, command: &redis::Cmd) -> Result<Value, RedisError> {
        command.query_async(&mut self.connection).await.map_err(|error| RedisError::failed("ask it", error))
    }

    /// All keys of all databases, with their values.
    pub async fn everything(&mut self) -> Result<Vec<Stored>, RedisError> {
        let about = self.send(&["INFO", "keyspace"]).await?;
        let about = String::from_utf8_lossy(&flatten(about).concat()).into_owned();
        let databases = about.lines().filter_map(|line| line.strip_prefix("db")?.split(':').next());
        let mut all = Vec::new();
        for database in databases {
            self.send(&["SELECT", database]).await?;
            self.read_database(&mut all).await?;
        }
        Ok(all)
    }

    async fn read_database(&mut self, all: &mut Vec<Stored>) -> Result<(), RedisError> {
        let mut cursor = "0".to_owned();
        loop {
            let page = self.send(&["SCAN", &cursor, "COUNT", KEYS_AT_A_TIME]).await?;
            let mut words = flatten(page).into_iter();
            let next = words.next().ok_or_else(|| RedisError::failed("ask it", "SCAN returned no cursor"))?;
            for key in words {
                // `None` means that the key has disappeared since.
                if let Some(stored) = self.read_value(key).await? {
                    all.push(stored);
                }
            }
            cursor = String::from_utf8_lossy(&next).into_owned();
            if cursor == "0" {
                return Ok(());
            }
        }
    }

    async fn read_value(&mut self, key: Vec<u8>) -> Result<Option<Stored>, RedisError> {
        let kind = self.run(redis::cmd("TYPE").arg(&key)).await?;
        let kind = String::from_utf8_lossy(&flatten(kind).concat()).into_owned();
        if kind == "none" {
            return Ok(None);
        }
        let known = KINDS.iter().find(|(name, ..)| *name == kind);
        let (_, command, arguments) =
            known.ok_or_else(|| RedisError::failed("read a key", format!("its type is {kind}")))?;
        let parts = flatten(self.run(redis::cmd(command).arg(&key).arg(*arguments)).await?);
        Ok(Some(Stored { key, parts }))
    }
}

impl Stored {
    /// Whether the key or its value contains these bytes.
    pub fn holds(&self, bytes: &[u8]) -> bool {
        let contains = |text: &[u8]| text.windows(bytes.len().max(1)).any(|part| part == bytes);
        contains(&self.key) || self.parts.iter().any(|part| contains(part))
    }
}

impl std::fmt::Debug for Stored {
    /// Prints only the key, because values may be secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} ({} parts)", String::from_utf8_lossy(&self.key), self.parts.len())
    }
}

/// All strings in a response, in order.
pub(super) fn flatten(value: Value) -> Vec<Vec<u8>> {
    match value {
        Value::BulkString(bytes) => vec![bytes],
        Value::SimpleString(text) => vec![text.into_bytes()],
        Value::VerbatimString { text, .. } => vec![text.into_bytes()],
        Value::Int(number) => vec![number.to_string().into_bytes()],
        Value::Array(values) | Value::Set(values) => values.into_iter().flat_map(flatten).collect(),
        Value::Map(pairs) => {
            pairs.into_iter().flat_map(|(key, value)| [flatten(key), flatten(value)].concat()).collect()
        }
        _ => Vec::new(),
    }
}
