//! Cuts and heals the network between real nodes: the effect of the links, and the behaviour of the servers.
//! The tests are skipped if there is no server.

mod cut;
mod fixture;

use crate::group::Group;
use fixture::Testbed;
use libtest_mimic::Trial;
use std::sync::{Arc, Mutex};
use vaultquake_test_support::default_server;

pub fn run_all(group: &mut Group) {
    // The tests share one cluster, and each of them disturbs it.
    group.require_one_thread();
    let shared: Arc<Mutex<Option<Testbed>>> = Arc::default();
    let trial = |name: &'static str, test: fn(&Testbed)| {
        let shared = shared.clone();
        group.trial(name, default_server, move |server| {
            // A test returns the cluster only if it succeeded, and then all links are healed.
            let kept = shared.lock().unwrap().take();
            let testbed = kept.unwrap_or_else(|| Testbed::up(&server.path));
            test(&testbed);
            *shared.lock().unwrap() = Some(testbed);
            Ok(())
        })
    };
    let trials: Vec<Trial> = vec![
        trial("an_isolated_leader_is_replaced_and_comes_back", cut::isolated_leader),
        trial("a_leader_that_cannot_hear_is_replaced", cut::deaf_leader),
        trial("a_leader_that_cannot_speak_is_replaced", cut::mute_leader),
        trial("a_node_restarted_while_it_is_cut_off_comes_back", cut::restarted_while_cut),
        trial("clients_are_cut_off_and_come_back", cut::clients),
    ];
    group.run(group.only_weekly(
        trials,
        &["an_isolated_leader_is_replaced_and_comes_back", "a_leader_that_cannot_speak_is_replaced"],
    ));
    drop(shared.lock().unwrap().take());
}
