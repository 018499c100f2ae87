"""A web service that logs in with AppRole, reads the shop's API key once and gives its token back.
If Vault stays away it exits with an error and leaves the restart to its supervisor."""
import json
import logging
import os
import random
import ssl
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib import request

log = logging.getLogger("shop")


class KeepMethod(request.HTTPRedirectHandler):
    def redirect_request(self, req, fp, code, msg, headers, newurl):
        if code == 307 and newurl.startswith("https://"):
            return request.Request(newurl, req.data, req.headers)


def call(path, payload=None, token=None):
    context = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
    opener = request.build_opener(request.HTTPSHandler(context=context), KeepMethod)
    data = None if payload is None else json.dumps(payload).encode()
    req = request.Request(f"{os.environ['VAULT_ADDR']}/v1/{path}", data, {"X-Vault-Token": token} if token else {})
    for attempt in range(5):
        try:
            with opener.open(req, timeout=5) as response:
                return json.loads(response.read() or "{}")
        except OSError as error:
            status = getattr(error, "code", 503)
            if attempt == 4 or (status < 500 and status != 429):
                raise
            log.warning("%s: %s; trying again", path, error)
            time.sleep(2 ** attempt * random.uniform(0.5, 1))


def load_settings():
    credentials = {"role_id": os.environ["VAULT_ROLE_ID"], "secret_id": os.environ["VAULT_SECRET_ID"]}
    token = call("auth/approle/login", credentials)["auth"]["client_token"]
    try:
        return call("secret/data/shop", token=token)["data"]["data"]
    finally:
        try:
            call("auth/token/revoke-self", {}, token)
        except OSError as error:
            log.warning("the token is left to expire: %s", error)


class Shop(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path == "/health" else 404)
        self.end_headers()


if __name__ == "__main__":
    try:
        Shop.api_key = load_settings()["api_key"]
    except OSError as error:
        sys.exit(f"cannot load the settings from Vault: {error}")
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Shop).serve_forever()
