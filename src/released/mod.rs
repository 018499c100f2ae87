//! The released shape of the items whose inside has changed, or may change.
//!
//! Callers build released structs by literal, so those cannot gain fields. Here each has a [twin](twin::Twin)
//! with the released fields, and each function that takes or returns one converts it. The program itself uses
//! none of this.

pub mod attach;
pub mod backends;
pub mod checkers;
pub mod clusters;
pub mod facts;
pub mod observe;
pub mod results;
pub mod runner;
pub mod scenario;
mod twin;
