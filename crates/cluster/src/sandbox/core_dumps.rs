//! Keeps the memory of processes that crash from being written to disk. It may contain keys.

use rustix::process::{Resource, Rlimit, setrlimit};

/// For this process and everything that it starts.
pub fn keep_no_dumps() {
    // With 0 the kernel would still hand a dump to a program that collects them. This value prevents that,
    // too, and no dump fits into one byte. If the limit cannot be changed, it was lower before.
    let _ = setrlimit(Resource::Core, Rlimit { current: Some(1), maximum: Some(1) });
}
