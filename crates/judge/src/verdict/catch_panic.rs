//! Catches panics of checkers and objectives. A panic then costs only its own row. Nothing else catches
//! panics.

use std::panic::{AssertUnwindSafe, catch_unwind};
use vaultquake_model::error::Result;

/// The result, or a message that says that judging failed.
pub fn guarded<T>(judge: impl FnOnce() -> T) -> Result<T> {
    // The closure only reads the run, so a panic leaves nothing half changed.
    catch_unwind(AssertUnwindSafe(judge)).map_err(|panic| {
        let text = panic
            .downcast_ref::<&str>()
            .map(|text| text.to_string())
            .or_else(|| panic.downcast_ref::<String>().cloned())
            .unwrap_or_else(|| "no message".into());
        format!("it could not be judged because of a defect in Vaultquake: {text}").into()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_becomes_words() {
        assert_eq!(guarded(|| 7).unwrap(), 7);
        let reason = guarded(|| "seven".parse::<u8>().expect("a number")).unwrap_err().to_string();
        assert!(reason.contains("defect in Vaultquake") && reason.contains("a number"), "{reason}");
        let reason = guarded(|| assert_eq!(1 + 1, 3, "sum {}", 4)).unwrap_err().to_string();
        assert!(reason.contains("sum 4"), "{reason}");
    }
}
