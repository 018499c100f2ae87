//! Recognises a file of vault-benchmark, and names the workloads that do the same.

use crate::diagnostic::Diagnostic;
use crate::source_file::Source;

const WORKLOADS: [(&str, &str); 9] = [
    ("approle_auth", "approle.login"),
    ("userpass_auth", "userpass.login"),
    ("jwt_auth", "jwt.login"),
    ("cert_auth", "cert.login"),
    ("kube_auth", "kubernetes.login"),
    ("kvv1_read", "kv1.read"),
    ("kvv1_write", "kv1.write"),
    ("kvv2_read", "kv2.read"),
    ("kvv2_write", "kv2.write"),
];

pub(super) fn refuse(source: &Source) -> Result<(), Diagnostic> {
    // `test "kvv2_write" "name" {`
    let blocks = source.text.lines().map(str::trim).filter(|line| line.ends_with('{'));
    let tests: Vec<&str> =
        blocks.filter_map(|line| line.strip_prefix("test \"")?.split('"').next()).collect();
    if tests.is_empty() {
        return Ok(());
    }
    let same = WORKLOADS.iter().filter(|(test, _)| tests.contains(test));
    let same: String = same.map(|(test, workload)| format!("`{test}` is `{workload}`, ")).collect();
    let help = format!(
        "`vaultquake scenarios copy leader-kill` gives a scenario to edit. Write a line of `load` for each test: \
         {same}and `workload: request` sends any other request. A `rate` replaces `weight`, and `size` replaces `kvsize`"
    );
    Err(Diagnostic::of_file(&source.path, "this is a file of vault-benchmark, not a scenario", help))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_message_names_the_tool_and_the_workload() {
        let text = "duration = \"30s\"\n\ntest \"userpass_auth\" \"people\" {\n  weight = 40\n}\n";
        let errors = crate::scenario_from_text("benchmark.hcl".as_ref(), text).unwrap_err().to_string();
        assert!(errors.contains("vault-benchmark") && errors.contains("`userpass.login`"), "{errors}");
    }
}
