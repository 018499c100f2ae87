//! A random mark that tells what one run creates on this machine from what other runs create.

/// Six random hexadecimal digits.
pub fn random_run_id() -> String {
    format!("{:06x}", rand::random_range(0..1u32 << 24))
}
