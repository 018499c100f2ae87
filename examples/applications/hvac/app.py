"""Holds database credentials with hvac."""
import os
import random
import sys
import time

import hvac
import requests
from hvac.exceptions import Forbidden, InvalidRequest, VaultError
from urllib3.util import Retry


def login(client):
    reply = client.auth.approle.login(os.environ["VAULT_ROLE_ID"], os.environ["VAULT_SECRET_ID"])
    return reply["auth"]["lease_duration"]


def credentials(client):
    lease = client.secrets.database.generate_credentials("workflow-readonly")
    print("new database credentials", flush=True)
    return lease


def renew(client, lease):
    """Returns the seconds left: a lease ends no later than its token."""
    token_ttl = client.auth.token.renew_self()["auth"]["lease_duration"]
    return min(token_ttl, client.sys.renew_lease(lease["lease_id"])["lease_duration"])


def manual():
    """The documented calls, with the retries of hvac's manual. hvac leaves the loop to its caller."""
    retries = Retry(total=3, backoff_factor=0.1, status_forcelist=[412, 500, 502, 503], raise_on_status=False)
    session = requests.Session()
    for scheme in ("http://", "https://"):
        session.mount(scheme, requests.adapters.HTTPAdapter(max_retries=retries))
    client = hvac.Client(token="", session=session)
    while True:
        token_ttl = login(client)
        lease = credentials(client)
        left = full = min(token_ttl, lease["lease_duration"])
        while left > full * 2 / 3:
            time.sleep(left / 2)
            left = renew(client, lease)


def mended():
    """Adds a short timeout, retries with backoff, and a new login when Vault refuses."""
    client = hvac.Client(token="", timeout=3)
    token_ttl, lease, full, backoff = None, None, 0, 1
    while True:
        try:
            if lease and renew(client, lease) <= full * 2 / 3:
                token_ttl = lease = None
            token_ttl = token_ttl or login(client)
            lease = lease or credentials(client)
            full, backoff = min(token_ttl, lease["lease_duration"]), 1
            time.sleep(full / 4)
        except (VaultError, requests.RequestException) as error:
            print("will retry:", type(error).__name__, flush=True)
            if isinstance(error, (Forbidden, InvalidRequest)):
                token_ttl = lease = None
            time.sleep(random.uniform(backoff / 2, backoff))
            backoff = min(backoff * 2, 4)


if __name__ == "__main__":
    mended() if "--mended" in sys.argv else manual()
