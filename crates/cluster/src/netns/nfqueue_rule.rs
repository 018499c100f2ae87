//! The rule in the chain `hold` that hands packets to us. Depending on the kernel, it has one of two forms.

use super::netlink::{ACK, APPEND, CREATE, Messages, REQUEST, Socket, attribute, nest, text};
use super::nft_command;
use super::nft_rules::{HOLD, TABLE};
use std::io;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// The number of the packet queue, which each namespace has for itself. It is high, so that it does not
/// collide with a queue that somebody set up by hand.
pub const QUEUE: u16 = 7_201;

const BATCH_BEGIN: u16 = 16;
const BATCH_END: u16 = 17;
const NF_TABLES: u16 = 10;
const NEW_RULE: u16 = NF_TABLES << 8 | 6;
const INET: u8 = 1;

/// Adds the rule to the chain `hold`, which must be empty. Packets pass if nobody listens. Returns the means
/// by which packets are held back, as text.
pub async fn fill() -> Result<String> {
    let rule = format!("add rule {TABLE} {HOLD} queue num {QUEUE} bypass\n");
    let Err(refused) = nft_command::apply(&rule).await else { return Ok("nftables queue".to_owned()) };
    match fill_by_target() {
        Ok(()) => Ok("NFQUEUE".to_owned()),
        Err(error) => bail!(
            "this kernel cannot hold packets back: it has no nftables queue ({refused}) and no NFQUEUE \
             ({error}); it needs CONFIG_NFT_QUEUE or CONFIG_NETFILTER_XT_TARGET_NFQUEUE"
        ),
    }
}

/// Writes the older target as an nftables expression, in the form that `iptables` uses, but into our own
/// table.
fn fill_by_target() -> io::Result<()> {
    // Revision 3 of the target: the number of the queue, how many queues there are, and 1 to let packets pass
    // if nobody listens.
    let details: Vec<u8> = [QUEUE, 1, 1, 0].iter().flat_map(|number| number.to_ne_bytes()).collect();
    let target = [text(1, "NFQUEUE"), attribute(2, &3u32.to_be_bytes()), attribute(3, &details)];
    let expression = nest(1, &[text(1, "target"), nest(2, &target)]);
    let table = TABLE.split_whitespace().last().unwrap_or_default();
    let rule = [text(1, table), text(2, HOLD), nest(4, &[expression])].concat();
    let messages = Messages::default()
        .add(BATCH_BEGIN, REQUEST, 0, NF_TABLES, &[])
        .add(NEW_RULE, REQUEST | ACK | CREATE | APPEND, INET, 0, &rule)
        .add(BATCH_END, REQUEST, 0, NF_TABLES, &[]);
    Socket::open()?.request(&messages)
}
