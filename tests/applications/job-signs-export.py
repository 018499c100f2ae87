"""A job that logs in with its TLS certificate, signs an export with the shop's API key and revokes its token.
It retries passing errors for twenty seconds and then exits with status 1."""
import hmac
import http.client
import json
import os
import random
import ssl
import sys
import time
from contextlib import closing
from urllib.parse import urlsplit

DEADLINE = time.monotonic() + 20
TRANSIENT = {307, 412, 429, 500, 502, 503, 504}
TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
TLS.load_cert_chain(os.environ["VAULT_CLIENT_CERT"], os.environ["VAULT_CLIENT_KEY"])


class VaultError(Exception):
    pass


def exchange(host: str, method: str, path: str, body: str | None, headers: dict, hops: int = 2) -> tuple[int, bytes]:
    with closing(http.client.HTTPSConnection(host, timeout=5, context=TLS)) as connection:
        connection.request(method, f"/v1/{path}", body, headers)
        response = connection.getresponse()
        if response.status == 307 and hops:
            return exchange(urlsplit(response.headers["Location"]).netloc, method, path, body, headers, hops - 1)
        return response.status, response.read()


def api(method: str, path: str, token: str = "", body: str | None = None, retry: bool = True) -> dict:
    headers, pause = {"X-Vault-Token": token} if token else {}, 1.0
    while True:
        try:
            status, content = exchange(urlsplit(os.environ["VAULT_ADDR"]).netloc, method, path, body, headers)
            if status in (200, 204):
                return json.loads(content or "{}")
            problem, transient = f"status {status}", status in TRANSIENT
        except (OSError, http.client.HTTPException) as error:
            problem, transient = str(error), not isinstance(error, ssl.SSLCertVerificationError)
        if not (retry and transient) or time.monotonic() + pause > DEADLINE:
            raise VaultError(f"{method} {path}: {problem}")
        time.sleep(random.uniform(pause / 2, pause))
        pause *= 2


def main() -> None:
    token = api("POST", "auth/cert/login", body=json.dumps({"name": "app"}))["auth"]["client_token"]
    try:
        key = api("GET", "secret/data/shop", token)["data"]["data"]["api_key"]
        print("export signed:", hmac.new(key.encode(), b"orders.csv", "sha256").hexdigest()[:12])
    finally:
        try:
            api("POST", "auth/token/revoke-self", token, retry=False)
        except VaultError as error:
            print(f"warning: the token is left to expire: {error}", file=sys.stderr)


if __name__ == "__main__":
    try:
        main()
    except VaultError as error:
        sys.exit(f"export failed: {error}")
