//! Finds the key shares that open a copy. A server says only whether a whole set works, and not which of its
//! shares is wrong.

use serde_json::json;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Credentials;
use vaultquake_cluster::bootstrap::restore::{OPENS_WITHIN, wait_until_active};
use vaultquake_cluster::bootstrap::{BootstrapError, make_root_token, unseal};

/// So many shares give at most 924 sets.
const SEARCHED_MAX: usize = 12;

/// What the given shares are worth.
#[derive(Debug, Default)]
pub struct KeyShares {
    pub are_for_recovery: bool,
    pub needed: usize,
    /// The number of shares that the cluster has handed out.
    pub issued: usize,
    pub given: usize,
    /// Their positions among the given ones, from 1.
    pub wrong: Vec<usize>,
}

fn keys_of(access: &mut Credentials) -> &mut Vec<String> {
    if access.opens_itself() { &mut access.recovery_keys } else { &mut access.unseal_keys }
}

/// The numbers of needed and of issued shares.
async fn counts(client: &Client) -> Result<[usize; 2], BootstrapError> {
    let status = client.get("sys/seal-status").await?.body;
    Ok(["t", "n"].map(|key| status[key].as_u64().unwrap_or(1).max(1) as usize))
}

/// `None` if the keys are wrong.
fn unless_wrong<T>(tried: Result<T, BootstrapError>) -> Result<Option<T>, BootstrapError> {
    if matches!(tried, Err(BootstrapError::WrongKeys(_))) { Ok(None) } else { tried.map(Some) }
}

/// Each order begins with another set of `needed` keys. The given order is not among them.
fn other_orders(keys: &[String], needed: usize) -> impl Iterator<Item = Vec<String>> {
    let sets =
        (0..1_usize << keys.len().min(SEARCHED_MAX)).filter(move |set| set.count_ones() as usize == needed);
    sets.skip(1).map(|set| {
        let mut numbered: Vec<_> = keys.iter().cloned().enumerate().collect();
        numbered.sort_by_key(|(index, _)| *index >= SEARCHED_MAX || set & (1 << index) == 0);
        numbered.into_iter().map(|(_, key)| key).collect()
    })
}

/// For a restored node that has refused the first keys. In the result, the keys that work come first.
pub async fn open_with_others(
    client: &Client,
    mut access: Credentials,
) -> Result<Option<Credentials>, BootstrapError> {
    let given = keys_of(&mut access).clone();
    let [needed, _] = counts(client).await?;
    for keys in other_orders(&given, needed) {
        keys_of(&mut access).clone_from(&keys);
        let opening = async {
            if !access.opens_itself() {
                client.post("sys/unseal", json!({ "reset": true })).await?;
                unseal(client, &access, OPENS_WITHIN).await?;
                wait_until_active(client).await?;
            }
            make_root_token(client, &keys).await
        };
        if let Some(root_token) = unless_wrong(opening.await)? {
            return Ok(Some(Credentials { root_token, ..access }));
        }
    }
    Ok(None)
}

/// Makes a root token with each given share, together with shares that have opened the active node.
pub async fn try_each_share(
    client: &Client,
    mut access: Credentials,
    given: &[String],
) -> Result<KeyShares, BootstrapError> {
    let [needed, issued] = counts(client).await?;
    let are_for_recovery = access.opens_itself();
    let mut wrong = Vec::new();
    for (position, share) in (1..).zip(given) {
        let others = keys_of(&mut access).iter().filter(|other| *other != share).take(needed - 1);
        if unless_wrong(make_root_token(client, &others.chain([share]).cloned().collect::<Vec<_>>()).await)?
            .is_none()
        {
            wrong.push(position);
        }
    }
    Ok(KeyShares { are_for_recovery, needed, issued, given: given.len(), wrong })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_other_set_comes_first_once() {
        let keys = ["a", "b", "c"].map(String::from);
        assert_eq!(other_orders(&keys, 2).map(|order| order.concat()).collect::<Vec<_>>(), ["acb", "bca"]);
        assert_eq!(other_orders(&keys, 3).count(), 0);
    }
}
