"""Holds a token and database credentials in a way that keeps all invariants for applications."""

import json
import os
import random
import ssl
import time
from http.client import HTTPException
from urllib.error import HTTPError
from urllib.request import Request, urlopen

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])


def send(path, token="", body=None):
    data = None if body is None else json.dumps(body).encode()
    headers = {"X-Vault-Token": token, "Content-Type": "application/json"}
    request = Request(f"{os.environ['VAULT_ADDR']}/v1/{path}", data, headers)
    with urlopen(request, timeout=3, context=TLS) as response:
        return json.load(response)


class Session:
    """A lease ends with its token, so both are replaced together."""

    def __init__(self):
        role = {"role_id": os.environ["VAULT_ROLE_ID"], "secret_id": os.environ["VAULT_SECRET_ID"]}
        auth = send(f"auth/{os.environ['VQ_APPROLE_MOUNT']}/login", body=role)["auth"]
        self.token = auth["client_token"]
        self.lease = send("database/creds/workflow-readonly", self.token)
        self.ttl = min(auth["lease_duration"], self.lease["lease_duration"])

    def renew(self):
        """Returns False near a maximum TTL, and when the server no longer knows the token or the lease."""
        try:
            auth = send("auth/token/renew-self", self.token, {})["auth"]
            lease = send("sys/leases/renew", self.token, {"lease_id": self.lease["lease_id"]})
        except HTTPError as error:
            if error.code in (400, 403):
                return False
            raise
        return min(auth["lease_duration"], lease["lease_duration"]) > self.ttl / 2


session = None
while True:
    try:
        if session is None or not session.renew():
            session = Session()
        time.sleep(session.ttl / 3)
    except (OSError, HTTPException):
        time.sleep(random.uniform(0.5, 1.5))
