//! What a cluster holds, read without changing it, and the meaning of its log messages.

pub mod collect;

pub mod fingerprints;

pub mod logs;
