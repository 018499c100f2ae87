//! Creates the object that sends the requests of a workload.

use super::database::{DatabasePlan, DatabaseWork};
use super::driver_trait::WorkloadDriver;
use super::pki_issue::PkiIssue;
use super::pki_revoke::PkiRevoke;
use super::program::{ProgramPlan, ProgramWork};
use super::transit_decrypt::TransitDecrypt;
use super::transit_encrypt::TransitEncrypt;
use super::transit_rewrap::TransitRewrap;
use super::transit_rotate::TransitRotate;
use super::transit_shared::Transit;
use super::{
    approle_login, isolation_probe, kv1_read, kv1_write, kv2_cas, kv2_contended_cas, kv2_metadata, kv2_read,
    kv2_remove, kv2_write,
};
use crate::issued_certificates::Certificates;
use crate::keyspace::Keyspace;
use crate::mount_paths::Mounts;
use crate::password_trials::PasswordTrials;
use crate::stored_ciphertexts::Ciphertexts;
use crate::workload::plan::LoadPlan;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use vaultquake_model::record::Journal;
use vaultquake_model::{Load, Workload};

pub struct WorkloadFactory {
    keys: Arc<Keyspace>,
    /// Shared by all loads, because two tables of the same keys would cause conflicts.
    kv2_cas: Arc<kv2_cas::Kv2Cas>,
    certificates: Arc<Certificates>,
    transit: Transit,
    mounts: Mounts,
    database: Option<DatabasePlan>,
    password_trials: Arc<OnceLock<Arc<PasswordTrials>>>,
    static_passwords: Arc<std::sync::Mutex<Vec<String>>>,
    programs: Option<ProgramPlan>,
    journal: Journal,
}

impl WorkloadFactory {
    pub fn new(
        keys: Arc<Keyspace>,
        versions: &BTreeMap<u32, u64>,
        ciphertexts: Arc<Ciphertexts>,
        certificates: Arc<Certificates>,
        password_trials: Arc<OnceLock<Arc<PasswordTrials>>>,
        plan: &LoadPlan,
        journal: Journal,
    ) -> Self {
        let kv2_cas = Arc::new(kv2_cas::Kv2Cas::new(keys.clone(), versions));
        let mounts = plan.mounts.clone();
        let transit = Transit { keys: keys.clone(), kept: ciphertexts, mount: mounts.transit.clone() };
        Self {
            keys,
            kv2_cas,
            certificates,
            transit,
            mounts,
            database: plan.database.clone(),
            password_trials,
            static_passwords: Arc::default(),
            programs: plan.programs.clone(),
            journal,
        }
    }

    /// The object that sends the requests of this load.
    pub fn of_load(&self, load: &Load) -> Arc<dyn WorkloadDriver> {
        match (&load.program, &self.programs) {
            (Some(program), Some(plan)) => Arc::new(ProgramWork {
                keys: self.keys.clone(),
                program: program.clone(),
                plan: plan.clone(),
                journal: self.journal.clone(),
            }),
            _ => self.driver(load.workload),
        }
    }

    pub fn driver(&self, workload: Workload) -> Arc<dyn WorkloadDriver> {
        let keys = self.keys.clone();
        match workload {
            Workload::Kv1Read => Arc::new(kv1_read::Kv1Read { keys }),
            Workload::Kv1Write => Arc::new(kv1_write::Kv1Write::new(keys)),
            Workload::Kv2Read => Arc::new(kv2_read::Kv2Read { keys }),
            Workload::Kv2Metadata => Arc::new(kv2_metadata::Kv2Metadata { keys }),
            Workload::Kv2Write => Arc::new(kv2_write::Kv2Write::new(keys)),
            Workload::Kv2Cas if keys.cas().is_empty() => {
                Arc::new(kv2_contended_cas::Kv2ContendedCas { keys, uncontended: Default::default() })
            }
            Workload::Kv2Cas => self.kv2_cas.clone(),
            how @ (Workload::Kv2Delete | Workload::Kv2Undelete | Workload::Kv2Destroy) => {
                Arc::new(kv2_remove::Kv2Remove { keys, how })
            }
            Workload::ApproleLogin => {
                Arc::new(approle_login::ApproleLogin::new(keys, self.mounts.approle.clone()))
            }
            Workload::TransitEncrypt => Arc::new(TransitEncrypt(self.transit.clone())),
            Workload::TransitDecrypt => Arc::new(TransitDecrypt(self.transit.clone())),
            Workload::TransitRewrap => Arc::new(TransitRewrap(self.transit.clone())),
            Workload::TransitRotate => Arc::new(TransitRotate(self.transit.clone())),
            Workload::PkiIssue => {
                let kept = self.certificates.clone();
                let mount = self.mounts.pki.clone();
                Arc::new(PkiIssue { keys, kept, mount })
            }
            Workload::PkiRevoke => {
                let kept = self.certificates.clone();
                let mount = self.mounts.pki.clone();
                Arc::new(PkiRevoke { keys, kept, mount })
            }
            Workload::Program => unreachable!("the scenario's rules let no such load be without its program"),
            Workload::UserpassLogin
            | Workload::JwtLogin
            | Workload::CertLogin
            | Workload::KubernetesLogin
            | Workload::TokenRenew
            | Workload::RequestRead
            | Workload::RequestWrite
            | Workload::RequestLogin
            | Workload::Request => unreachable!("the run gives the engine the request of each such load"),
            Workload::IsolationProbe => Arc::new(isolation_probe::IsolationProbe::new(keys)),
            how @ (Workload::DatabaseCreds
            | Workload::DatabaseRenew
            | Workload::DatabaseRevoke
            | Workload::DatabaseRevokePrefix) => {
                let plan = self.database.clone();
                let plan = plan.expect("the scenario's rules let no such load into a run without a database");
                let start = || Arc::new(PasswordTrials::start(plan.database.clone(), self.journal.clone()));
                let trials = self.password_trials.get_or_init(start).clone();
                Arc::new(DatabaseWork { keys, plan, trials, how })
            }
            Workload::DatabaseStaticCreds => Arc::new(super::static_credentials::StaticCredentials {
                keys,
                plan: self
                    .database
                    .clone()
                    .expect("the scenario's rules let no such load into a run without a database"),
                journal: self.journal.clone(),
                passwords: self.static_passwords.clone(),
            }),
        }
    }
}

/// What has to exist before the load begins, and how many of it. Revocations continue during an outage in
/// which no certificate can be issued, and each needs one certificate.
pub fn stock(loads: &[Load]) -> Vec<(Workload, u64)> {
    const CIPHERTEXTS: u64 = 8;
    const OUTAGE_S: f64 = 20.0;
    let rate_of = |op| -> f64 {
        let of_op = loads.iter().filter(|load| load.workload == op);
        of_op.map(|load| load.rate.highest()).sum()
    };
    let opened = rate_of(Workload::TransitDecrypt) + rate_of(Workload::TransitRewrap);
    let revoked = rate_of(Workload::PkiRevoke);
    let mut stock = Vec::new();
    if opened > 0.0 {
        stock.push((Workload::TransitEncrypt, CIPHERTEXTS));
    }
    if revoked > 0.0 {
        stock.push((Workload::PkiIssue, (revoked * OUTAGE_S).ceil() as u64));
    }
    stock
}
