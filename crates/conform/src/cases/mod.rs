//! The cases for servers, one module for each engine or part of the API.

pub(crate) mod agent;
pub(crate) mod approle;
pub(crate) mod aws;
pub(crate) mod database;
pub(crate) mod kubernetes;
pub(crate) mod kv2;
pub(crate) mod pki;
pub(crate) mod policy;
pub(crate) mod seals;
pub(crate) mod ssh;
pub(crate) mod storage;
pub(crate) mod sys;
pub(crate) mod tls;
pub(crate) mod token;
pub(crate) mod transit;
