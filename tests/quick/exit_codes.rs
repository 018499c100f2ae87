//! The exit codes that the manual documents.

use vaultquake::model::Verdict;
use vaultquake_core::exit::Exit;

#[test]
fn exit_codes_keep_their_meaning() {
    let verdicts =
        [Verdict::Pass, Verdict::Fail, Verdict::Inconclusive].map(|verdict| Exit::from(verdict).code());
    assert_eq!(verdicts, [0, 1, 2]);
    let others = [Exit::Trouble, Exit::Usage, Exit::Interrupted].map(Exit::code);
    assert_eq!(others, [3, 64, 130]);
}
