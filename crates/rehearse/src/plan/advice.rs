//! What a plan says beside its steps: what nobody has tried, and what to do when the day goes wrong.

use super::platforms::{Commands, Setting};

pub fn untried(setting: &Setting, commands: &dyn Commands) -> Vec<String> {
    let mut sentences = commands.untried();
    if setting.skips_verification() {
        sentences.push(
            "Your files do not name the CA of the nodes, so the commands inside their containers do not verify TLS."
                .to_owned(),
        );
    }
    if setting.cluster.is_enterprise {
        sentences.push(
            "The step for Vault Enterprise follows HashiCorp's guide, and was never run on it.".to_owned(),
        );
    }
    sentences
}

pub fn mishaps(commands: &dyn Commands, has_undo: bool) -> Vec<(String, String)> {
    let while_old_leads = if has_undo {
        "While the old version leads, you can also take the upgraded nodes back with step U1."
    } else {
        "You can also roll back with the snapshot."
    };
    let remaining =
        "`vaultquake rehearse --ready FOLDER`, with the folder of this page, writes the steps that remain.";
    let mishaps = [
        (
            "Another node with the old version leads",
            format!(
                "Its step refuses to begin. Do the steps of all other nodes, then the second snapshot, and then its \
                 step. {remaining}"
            ),
        ),
        (
            "An upgraded node has taken the lead",
            "Go forward: the steps that remain still work, and the second snapshot keeps the first. Take no single \
             node back, because the old version must not follow a new leader. Only the rollback with the snapshot \
             remains."
                .to_owned(),
        ),
        (
            "A node does not come back",
            format!(
                "Touch no other node. Read its log {}, and repair it. If it runs and is only sealed, repeat `unseal \
                 NODE`. {while_old_leads}",
                commands.log()
            ),
        ),
        ("No node leads", "Unseal the nodes that run. If that elects none, roll back with the snapshot.".to_owned()),
        ("The shell is lost", "Paste steps 1 and 2 into a new one, in the same folder.".to_owned()),
    ];
    mishaps.into_iter().map(|(mishap, action)| (mishap.to_owned(), action)).collect()
}
