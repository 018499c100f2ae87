//! A name server for balancers that look their servers up themselves (RFC 1035, and RFC 2782 for SRV).

use std::net::IpAddr;
use tokio::net::UdpSocket;

const HEADER: usize = 12;
const A: u8 = 1;
const AAAA: u8 = 28;
const SRV: u8 = 33;
const NO_SUCH_NAME: u8 = 3;
const TTL_S: u8 = 30;

/// A host that a name stands for.
#[derive(Clone)]
pub struct Record {
    pub name: String,
    pub address: IpAddr,
    /// For SRV: a name that only this host has, and its port.
    pub target: (String, u16),
}

pub async fn serve(socket: UdpSocket, records: Vec<Record>) {
    let mut query = [0; 1_500];
    while let Ok((length, from)) = socket.recv_from(&mut query).await {
        if let Some(response) = respond(&query[..length], &records) {
            let _ = socket.send_to(&response, from).await;
        }
    }
}

fn respond(query: &[u8], records: &[Record]) -> Option<Vec<u8>> {
    let mut labels = Vec::new();
    let mut at = HEADER;
    while let length @ 1.. = usize::from(*query.get(at)?) {
        labels.push(String::from_utf8_lossy(query.get(at + 1..=at + length)?).to_lowercase());
        at += 1 + length;
    }
    let question = query.get(HEADER..at + 5)?;
    let name = labels.join(".");
    let kind = query[at + 2];
    let named: Vec<_> = records.iter().filter(|record| record.name == name).collect();
    let answers: Vec<_> = named
        .iter()
        .filter_map(|Record { address, target: (host, port), .. }| {
            let data = match (kind, address) {
                (A, IpAddr::V4(address)) => address.octets().to_vec(),
                (AAAA, IpAddr::V6(address)) => address.octets().to_vec(),
                (SRV, _) => [&[0, 1, 0, 1][..], &port.to_be_bytes(), &encoded(host)].concat(),
                _ => return None,
            };
            let head = [0xc0, HEADER as u8, 0, kind, 0, 1, 0, 0, 0, TTL_S, 0, data.len() as u8];
            Some([&head[..], &data].concat())
        })
        .collect();
    let code = if named.is_empty() { NO_SUCH_NAME } else { 0 };
    let header = [query[0], query[1], 0x85, 0x80 | code, 0, 1, 0, answers.len() as u8, 0, 0, 0, 0];
    Some([&header[..], question, &answers.concat()].concat())
}

fn encoded(name: &str) -> Vec<u8> {
    name.split('.')
        .chain([""])
        .flat_map(|label| [label.len() as u8].into_iter().chain(label.bytes()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_known_name_has_an_address() {
        let records =
            [Record { name: "a.b".into(), address: [10, 0, 0, 7].into(), target: Default::default() }];
        let query = |name| [&[0; HEADER][..], &encoded(name), &[0, A, 0, 1]].concat();
        assert!(respond(&query("A.b"), &records).unwrap().ends_with(&[10, 0, 0, 7]));
        assert_eq!(respond(&query("a.c"), &records).unwrap()[3], 0x80 | NO_SUCH_NAME);
        assert_eq!(respond(&query("a.b")[..15], &records), None);
    }
}
