"""The clients. A case plants what its client needs, and returns one round of that client's work."""

import base64
import json
from dataclasses import dataclass
from typing import Callable

from setting import AUTHORITY, HOST, YEARS, openssl, rule

CASES = []
WEEK = "7d"


@dataclass
class Case:
    name: str
    days: int | None
    plant: Callable


def ends(days):
    """Registers a case whose client stops working after so many days, or never. Its objects carry the function's name."""
    return lambda plant: CASES.append(Case(plant.__name__, days, plant))


def holds(acme, name, token, renews):
    def work():
        if renews:
            acme.send(token, "POST", "auth/token/renew-self")
        acme.send(token, "GET", f"secret/{name}")

    return work


def logs_in(acme, name, path, **credentials):
    return lambda: acme.send(acme.send(None, "POST", path, **credentials).token, "GET", f"secret/{name}")


def issues(acme, name):
    acme.write(f"pki-{name}/config/crl", auto_rebuild=True)
    acme.write(f"pki-{name}/roles/{name}", allowed_domains="acme.test", allow_subdomains=True, key_type="ec", ttl="30d",
               not_before_duration="1s")
    credentials = acme.approle(name, f"pki-{name}/issue/{name}")
    return lambda: acme.send(acme.login(credentials), "POST", f"pki-{name}/issue/{name}", common_name=f"{name}.acme.test")


def parent_token(acme, days):
    acme.policy("operator", rule("auth/token/create", "update sudo"))
    return acme.send(acme.server.root, "POST", "auth/token/create", policies=["operator"], ttl=f"{days}d").token


def database_role(acme, name, days):
    acme.write(f"database/roles/{name}", db_name="main", default_ttl=WEEK, max_ttl=f"{days}d",
               creation_statements=["""CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'"""])
    return acme.login(acme.approle(name, f"database/creds/{name}", token_period=WEEK, token_max_ttl=0))


def identity_tokens(acme, name, days):
    acme.write(f"identity/oidc/key/{name}", algorithm="EdDSA", rotation_period=f"{days}d", verification_ttl=3600,
               allowed_client_ids="*")
    acme.write(f"identity/oidc/role/{name}", key=name, ttl=600, client_id=name)
    credentials = acme.approle(name, f"identity/oidc/token/{name}")
    return lambda: acme.send(acme.login(credentials), "GET", f"identity/oidc/token/{name}").data["token"]


@ends(12)
def reporting(acme, name):
    """A token that nobody renews."""
    return holds(acme, name, acme.token(name, ttl="12d"), renews=False)


@ends(19)
def deployer(acme, name):
    """A periodic token that is renewed, and dies with the token of the operator who made it."""
    return holds(acme, name, acme.token(name, parent_token(acme, 19), period=WEEK), renews=True)


@ends(23)
def archiver(acme, name):
    """A periodic token that nobody renews."""
    return holds(acme, name, acme.token(name, period="23d"), renews=False)


@ends(32)
def jenkins(acme, name):
    """A token that is renewed up to the server's default max TTL."""
    return holds(acme, name, acme.token(name, ttl=WEEK), renews=True)


@ends(40)
def warehouse(acme, name):
    """A token that is renewed up to its role's max TTL. The secret id was good for one login."""
    credentials = acme.approle(name, token_ttl=WEEK, token_max_ttl="40d", secret_id_num_uses=1)
    return holds(acme, name, acme.login(credentials), renews=True)


@ends(45)
def billing(acme, name):
    """Logs in again and again, with a secret id that expires."""
    return logs_in(acme, name, "auth/approle/login", **acme.approle(name, secret_id_ttl="45d"))


@ends(60)
def ingress(acme, name):
    """Certificates of 30 days from an issuer that has 90 days left."""
    acme.pki(f"pki-{name}", ttl="90d")
    return issues(acme, name)


@ends(75)
def kiosk(acme, name):
    """Logs in with a certificate that its role pins."""
    acme.grant(name)
    own = acme.certificate(name, 75, issuer=acme.certificate("Devices", YEARS, *AUTHORITY))
    acme.write(f"auth/cert/certs/{name}", certificate=own.pem, token_policies=name, token_ttl="1d")
    return logs_in(acme, name, "auth/cert/login", certificate=own)


@ends(100)
def partner(acme, name):
    """Its identity tokens are checked against a copy of a public key that rotates out."""
    sign = identity_tokens(acme, name, 100)
    key_id = json.loads(base64.urlsafe_b64decode(sign().split(".")[0] + "=="))["kid"]
    point = next(key["x"] for key in acme.send(None, "GET", "identity/oidc/.well-known/keys").body["keys"] if key["kid"] == key_id)
    ed25519 = bytes.fromhex("302a300506032b6570032100") + base64.urlsafe_b64decode(point + "==")
    acme.auth(name, "jwt")
    acme.write(f"auth/{name}/config", jwt_supported_algs="EdDSA",
               jwt_validation_pubkeys=[openssl("pkey", "-pubin", "-inform", "DER", given=ed25519).decode()])
    acme.write(f"auth/{name}/role/{name}", role_type="jwt", user_claim="sub", bound_audiences=name, token_policies=name,
               token_ttl="1d")
    return lambda: logs_in(acme, name, f"auth/{name}/login", role=name, jwt=sign())()


@ends(120)
def scheduler(acme, name):
    """A periodic token that is renewed up to its explicit max TTL."""
    return holds(acme, name, acme.token(name, period=WEEK, explicit_max_ttl="120d"), renews=True)


@ends(140)
def mesh(acme, name):
    """An issuer that shortens certificates, and so works until it expires."""
    acme.pki(f"pki-{name}", ttl="140d")
    acme.write(f"pki-{name}/issuer/default", leaf_not_after_behavior="truncate")
    return issues(acme, name)


@ends(170)
def kafka(acme, name):
    """An intermediate that outlives its offline root. The server goes on issuing, and peers refuse the chain."""
    acme.mount(f"pki-{name}", "pki")
    root = acme.certificate(f"{name} root", 170, *AUTHORITY)
    request = acme.write(f"pki-{name}/intermediate/generate/internal", common_name=name, key_type="ec")["csr"]
    signed = acme.certificate(name, YEARS, *AUTHORITY, issuer=root, request=request)
    acme.write(f"pki-{name}/intermediate/set-signed", certificate=signed.pem + root.pem)
    return issues(acme, name)


@ends(200)
def factory(acme, name):
    """Logs in with a certificate whose authority expires."""
    acme.grant(name)
    authority = acme.certificate(f"{name} CA", 200, *AUTHORITY)
    acme.write(f"auth/cert/certs/{name}", certificate=authority.pem, token_policies=name, token_ttl="1d")
    return logs_in(acme, name, "auth/cert/login", certificate=acme.certificate(name, YEARS, issuer=authority))


@ends(225)
def orders(acme, name):
    """A database lease that is renewed up to its max TTL."""
    token = database_role(acme, name, 225)
    lease = acme.send(token, "GET", f"database/creds/{name}").body["lease_id"]

    def work():
        acme.send(token, "POST", "auth/token/renew-self")
        acme.send(token, "POST", "sys/leases/renew", lease_id=lease)

    return work


@ends(250)
def listener(acme, _):
    """The certificate of the server's listener."""
    acme.listen_with(acme.certificate("vault.acme.test", 250, f"subjectAltName=IP:{HOST}", issuer=acme.authority.own))
    return lambda: acme.send(None, "GET", "sys/health")


@ends(None)
def prometheus(acme, name):
    """A periodic token that is renewed."""
    return holds(acme, name, acme.token(name, period=WEEK), renews=True)


@ends(None)
def grafana(acme, name):
    """A periodic token that is renewed, and is an orphan: it survives the token that made it."""
    return holds(acme, name, acme.token(name, parent_token(acme, 15), period=WEEK, no_parent=True), renews=True)


@ends(None)
def checkout(acme, name):
    """Its tokens expire, and it logs in again with a secret id that does not."""
    return logs_in(acme, name, "auth/approle/login", **acme.approle(name, token_ttl="10d", token_max_ttl="28d"))


@ends(None)
def shipping(acme, name):
    """Its secret ids expire, and it fetches the next one after each login."""
    path = f"auth/approle/role/{name}/secret-id"
    credentials = acme.approle(name, path, secret_id_ttl="50d")
    return lambda: credentials.update(secret_id=acme.send(acme.login(credentials), "POST", path).data["secret_id"])


@ends(None)
def gateway(acme, name):
    """Its certificates expire, and so does a former issuer. It gets new ones from the successor."""
    acme.pki(f"pki-{name}", ttl="80d")
    successor = acme.write(f"pki-{name}/root/rotate/internal", common_name=f"{name} 2", key_type="ec", ttl=f"{YEARS}d")
    acme.write(f"pki-{name}/config/issuers", default=successor["issuer_id"])
    return issues(acme, name)


@ends(None)
def analytics(acme, name):
    """Its database leases expire, and it fetches new credentials."""
    token = database_role(acme, name, 55)

    def work():
        acme.send(token, "POST", "auth/token/renew-self")
        acme.send(token, "GET", f"database/creds/{name}")

    return work


@ends(None)
def payments(acme, name):
    """Its transit key rotates, and old ciphertexts still decrypt."""
    acme.mount("transit", "transit")
    acme.write(f"transit/keys/{name}", auto_rotate_period="35d")
    ciphertext = acme.write(f"transit/encrypt/{name}", plaintext="NDI=")["ciphertext"]
    credentials = acme.approle(name, f"transit/decrypt/{name}")
    return lambda: acme.send(acme.login(credentials), "POST", f"transit/decrypt/{name}", ciphertext=ciphertext)


@ends(None)
def portal(acme, name):
    """The key of its identity tokens rotates, and nobody has a copy of it."""
    return identity_tokens(acme, name, 110)
