"""What clients bring along: certificates, signing requests, JWTs, SSH keys and TOTP codes, all made at run time."""

import base64
import hmac
import json
import os
import struct
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path


def openssl(*arguments, given=None):
    return subprocess.run(["openssl", *map(str, arguments)], input=given, capture_output=True, check=True).stdout


def b64(text):
    return base64.b64encode(text if isinstance(text, bytes) else text.encode()).decode()


def new_key(folder):
    key = folder / f"{os.urandom(6).hex()}.key"
    openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", key)
    return key


def signing_request(key, subject, *extensions):
    added = [word for extension in extensions for word in ("-addext", extension)]
    return openssl("req", "-new", "-key", key, "-subj", subject, *added).decode()


def describe_certificate(pem, *options):
    """What `openssl x509` prints with these options, on one line."""
    return " ".join(openssl("x509", "-noout", *options, given=pem.encode()).decode().split())


@dataclass
class Pair:
    certificate: Path
    key: Path

    @property
    def pem(self):
        return self.certificate.read_text()


class Authority:
    """A certificate authority outside the server."""

    def __init__(self, folder, name):
        folder.mkdir(exist_ok=True)
        self.folder = folder
        key = new_key(folder)
        self.own = Pair(key.with_suffix(".pem"), key)
        openssl("req", "-x509", "-key", key, "-subj", f"/CN={name}", "-days", 365,
                "-addext", "keyUsage=critical,keyCertSign,cRLSign", "-out", self.own.certificate)

    def issue(self, subject, *extensions, key=None, serial=None):
        pair = Pair(self.folder / f"{os.urandom(6).hex()}.pem", key or new_key(self.folder))
        request = signing_request(pair.key, subject, "extendedKeyUsage=serverAuth,clientAuth", *extensions)
        openssl("x509", "-req", "-CA", self.own.certificate, "-CAkey", self.own.key, "-days", 365,
                "-set_serial", serial or "0x" + os.urandom(8).hex(), "-copy_extensions", "copy",
                "-out", pair.certificate, given=request.encode())
        return pair


class JwtIssuer:
    """Signs tokens with RS256, as a CI system does."""

    def __init__(self, folder):
        self.key = folder / "jwt.key"
        openssl("genpkey", "-algorithm", "RSA", "-out", self.key)
        self.public_key = openssl("pkey", "-in", self.key, "-pubout").decode()

    def sign(self, **claims):
        def encode(raw):
            return base64.urlsafe_b64encode(raw).rstrip(b"=")

        now = int(time.time())
        parts = [{"alg": "RS256", "typ": "JWT"}, {"iat": now - 5, "nbf": now - 5, "exp": now + 86400, **claims}]
        signed = b".".join(encode(json.dumps(part).encode()) for part in parts)
        return (signed + b"." + encode(openssl("dgst", "-sha256", "-sign", self.key, given=signed))).decode()


def ssh_public_key():
    point = openssl("pkey", "-pubout", "-outform", "DER", given=openssl("genpkey", "-algorithm", "ED25519"))[-32:]
    return "ssh-ed25519 " + b64(b"".join(struct.pack(">I", len(part)) + part for part in (b"ssh-ed25519", point)))


def totp_code(secret):
    digest = hmac.digest(secret, struct.pack(">Q", int(time.time()) // 30), "sha1")
    start = digest[-1] & 0xF
    return f"{(int.from_bytes(digest[start:start + 4], 'big') & 0x7FFFFFFF) % 10**6:06}"
