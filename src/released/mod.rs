//! The released shape of the items whose inside has changed, or may change.
//!
//! Callers build released structs by literal, so those cannot gain fields. Here each has a [twin](twin::Twin) with the released
//! fields, and each function that takes or returns one converts it. The program itself uses none of this.

// These files are tables with one line for each released function, which rustfmt would make four times as long.
#[rustfmt::skip] pub mod attach;
#[rustfmt::skip] pub mod backends;
#[rustfmt::skip] pub mod checkers;
#[rustfmt::skip] pub mod clusters;
#[rustfmt::skip] pub mod facts;
#[rustfmt::skip] pub mod results;
#[rustfmt::skip] pub mod runner;
#[rustfmt::skip] pub mod scenario;
pub mod observe;
mod twin;
