"""The storage keys in a Raft snapshot. They are plain text, and each write encrypts its value anew."""

import io
import re
import tarfile


def varint(data, at):
    value = shift = 0
    while data[at] >= 128:
        value, shift, at = value | (data[at] & 127) << shift, shift + 7, at + 1
    return value | data[at] << shift, at + 1


def entries(snapshot):
    with tarfile.open(fileobj=io.BytesIO(snapshot)) as archive:
        data = archive.extractfile("state.bin").read()
    found, at = {}, 0
    while at < len(data):
        size, at = varint(data, at)
        length, start = varint(data, at + 1)
        at += size
        found[data[start:start + length].decode()] = data[start + length:at]
    return found


def changed_keys(before, after):
    return {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}


def missing(writes, account):
    """The keys and shapes of `writes` that the keys in `account` lack, each with its write.

    A key of the account stands for one shape only. Buckets of identities are the exception, because new ids may share one.
    """
    absent = [(write, key) for write in writes for key in write["keys"] if key not in account]
    free = set(account) - {key for write in writes for key in write["keys"]}
    shapes = [(write, shape) for write in writes for shape in write["shapes"]]
    for write, shape in sorted(shapes, key=lambda pair: pair[1].count("*")):
        pattern = re.compile("[^/]+".join(map(re.escape, shape.split("*"))))
        if key := next(filter(pattern.fullmatch, account if "/buckets/" in shape else free), None):
            free.discard(key)
        else:
            absent.append((write, shape))
    return [f"{write['method']} {write['path']}: {key}" for write, key in absent]
