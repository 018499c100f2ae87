//! What makes an outage longer than it has to be.

use super::addresses::Address;
use crate::configcheck::checked::{Checked, Code, Severity};
use crate::configcheck::options::Section;
use crate::configcheck::stanza::{Config, Setting, Stanza};

const DEFAULT_MULTIPLIER: i64 = 5;

pub fn raft(config: &Config, checked: &mut Checked) {
    let Some(raft) = config.raft() else { return };
    // As `ha_storage`, Raft has no `retry_join`. One in the wrong place has its own finding.
    if raft.name == "storage" && config.stanzas.iter().all(|stanza| stanza.get("retry_join").is_none()) {
        let is_alone =
            config.get("cluster_addr").and_then(Address::from_setting).is_some_and(|it| it.is_loopback());
        let severity = if is_alone { Severity::Note } else { Severity::Warning };
        let what = "there is no `retry_join`, so a node with an empty disk stays out until somebody joins \
                    it by hand";
        let has_tls = |listener: &Stanza| listener.is_on("tls_disable") != Some(true);
        let mut listeners = config.all("listener").filter(|listener| listener.is("tcp")).peekable();
        let scheme = if listeners.peek().is_none() || listeners.any(has_tls) { "https" } else { "http" };
        let fix = format!(
            "add `retry_join {{ leader_api_addr = \"{scheme}://HOST:8200\" }}` to this block for each node"
        );
        checked.add(severity, Code::NoRetryJoin, raft.at, what, fix);
    }
    let setting = raft.get("performance_multiplier");
    let Some(multiplier @ 3..) = setting.map_or(Some(DEFAULT_MULTIPLIER), Setting::number) else { return };
    let severity = if multiplier > DEFAULT_MULTIPLIER { Severity::Warning } else { Severity::Note };
    let how = if setting.is_some() { "this" } else { "the default" };
    let what = format!(
        "with {how} `performance_multiplier`, followers wait at least {multiplier} s for a dead leader \
         before they elect a new one"
    );
    let fix = "set `performance_multiplier = 1` in `storage \"raft\"` if the network and the disks are \
                fast; a leader that stalls for a second is then replaced";
    let at = setting.map_or(raft.at, |setting| setting.at);
    checked.add(severity, Code::SlowFailover, at, what, fix).scenario = Some("leader-kill");
}

pub fn other_storage(config: &Config, checked: &mut Checked) {
    let Some(storage) = config.last("ha_storage").or(config.last("storage")) else { return };
    // PostgreSQL storage compares the text.
    let is_off = |setting: Setting| setting.text().is_some_and(|text| text != "true");
    let (severity, what, fix) =
        if storage.section == Section::Postgres && storage.get("ha_enabled").is_none_or(is_off) {
            let what = "`ha_enabled` is not \"true\", so servers on this database elect no leader and are \
                        all active";
            let fix = "for more than one server, set `ha_enabled = \"true\"`; Vault needs its `ha_table` \
                        created first";
            (Severity::Note, what, fix)
        } else if storage.is("inmem") || storage.is("inmem_ha") {
            (Severity::Warning, "this storage loses all data when the server ends", "use `storage \"raft\"`")
        } else if storage.is("file") || storage.is("pebbledb") {
            let what = "this storage serves one server, so no other can take over";
            let fix = "for a cluster, stop the server, keep a copy, and move the data to `raft` with \
                        `operator migrate`; try that first with `vaultquake rehearse --migrate`";
            (Severity::Note, what, fix)
        } else {
            return;
        };
    checked.add(severity, Code::NoHighAvailability, storage.at, what, fix);
}
