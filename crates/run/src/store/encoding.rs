//! Decodes the few messages that are needed. An entry of Raft's log is a map in MessagePack, and its command
//! and the applied index are Protocol Buffers. `None` stands for anything that is not understood.

#[derive(Clone, Copy, PartialEq)]
enum Scalar<'b> {
    Number(u64),
    Bytes(&'b [u8]),
}
use Scalar::{Bytes, Number};

/// A put, or a delete with an empty value.
pub(super) struct Write<'b> {
    pub key: &'b [u8],
    pub value: &'b [u8],
}

pub(super) fn applied_index(message: &[u8]) -> Option<u64> {
    match protobuf_fields(message)?[..] {
        [.., (2, Number(index))] => Some(index),
        [] => Some(0),
        _ => None,
    }
}

/// What an entry of the log writes.
pub(super) fn writes(mut entry: &[u8]) -> Option<Vec<Write<'_>>> {
    const COMMAND: u64 = 0;
    const DELETE: u64 = 1;
    const PUT: u64 = 2;
    let mut kind = None;
    let mut data = None;
    for _ in 0..entry.split_off_first()?.checked_sub(0x80)? {
        match (msgpack_scalar(&mut entry)?, msgpack_scalar(&mut entry)?) {
            (Bytes(b"Type"), Number(number)) => kind = Some(number),
            (Bytes(b"Data"), Bytes(bytes)) => data = Some(bytes),
            // A chunk of a large command.
            (Bytes(b"Extensions"), Bytes([_, ..])) => return None,
            _ => {}
        }
    }
    let mut writes = Vec::new();
    for field in if kind? == COMMAND { protobuf_fields(data?)? } else { Vec::new() } {
        let (1, Bytes(operation)) = field else { continue };
        let mut is_write = false;
        let mut write = Write { key: &[], value: &[] };
        for field in protobuf_fields(operation)? {
            match field {
                (1, Number(DELETE | PUT)) => is_write = true,
                (3, Bytes(key)) => write.key = key,
                (4, Bytes(value)) => write.value = value,
                _ => {}
            }
        }
        if is_write {
            writes.push(write);
        }
    }
    Some(writes)
}

fn take<'b>(input: &mut &'b [u8], length: u64) -> Option<&'b [u8]> {
    input.split_off(..usize::try_from(length).ok()?)
}

fn msgpack_scalar<'b>(input: &mut &'b [u8]) -> Option<Scalar<'b>> {
    let marker = *input.split_off_first()?;
    // Markers of one family differ in the size of the number that follows.
    let mut number = |first: u8| {
        Some(
            take(input, 1 << (marker - first))?.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)),
        )
    };
    let length = match marker {
        0x00..=0x7f => return Some(Number(marker.into())),
        0xcc..=0xcf => return number(0xcc).map(Number),
        0xd0..=0xd3 => return number(0xd0).map(Number),
        // Nil, then strings, binaries, and extensions with their type.
        0xc0 => 0,
        0xa0..=0xbf => u64::from(marker - 0xa0),
        0xd9..=0xdb => number(0xd9)?,
        0xc4..=0xc6 => number(0xc4)?,
        0xc7..=0xc9 => number(0xc7)? + 1,
        0xd4..=0xd8 => (1 << (marker - 0xd4)) + 1,
        _ => return None,
    };
    take(input, length).map(Bytes)
}

fn protobuf_fields(mut message: &[u8]) -> Option<Vec<(u64, Scalar<'_>)>> {
    let mut fields = Vec::new();
    while !message.is_empty() {
        let tag = varint(&mut message)?;
        let number = varint(&mut message)?;
        let value = match tag & 7 {
            0 => Number(number),
            2 => Bytes(take(&mut message, number)?),
            _ => return None,
        };
        fields.push((tag >> 3, value));
    }
    Some(fields)
}

fn varint(input: &mut &[u8]) -> Option<u64> {
    let last = input.iter().take(10).position(|byte| *byte < 0x80)?;
    Some(input.split_off(..=last)?.iter().rfold(0, |number, byte| number << 7 | u64::from(byte & 0x7f)))
}
