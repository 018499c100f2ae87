"""A worker that holds database credentials with an AppRole login and renews the token and the lease together.
It replaces both when either is lost or near its maximum TTL, and revokes them when it is stopped."""
import contextlib, http.server, json, logging, os, random, signal, ssl, threading, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
APPROLE = {"role_id": os.environ["VAULT_ROLE_ID"], "secret_id": os.environ["VAULT_SECRET_ID"]}
stop, current, valid_until, pause, failures = threading.Event(), None, 0, 0, 0

def vault(path, body=None, token=None):
    url, data = f"{os.environ['VAULT_ADDR']}/v1/{path}", None if body is None else json.dumps(body).encode()
    for _ in range(3):
        request = urllib.request.Request(url, data, {"X-Vault-Token": token} if token else {})
        try:
            with urllib.request.urlopen(request, timeout=3, context=TLS) as response:
                return json.loads(response.read() or "{}")
        except urllib.error.HTTPError as error:
            if error.code != 307:
                raise
            url = error.headers["Location"]
    raise OSError("too many redirects")

class Session:
    def __init__(self):
        auth = vault("auth/approle/login", APPROLE)["auth"]
        self.token = auth["client_token"]
        self.lease = vault("database/creds/workflow-readonly", token=self.token)
        self.ttl = min(auth["lease_duration"], self.lease["lease_duration"])

    def renew(self):
        try:
            token_ttl = vault("auth/token/renew-self", {}, self.token)["auth"]["lease_duration"]
            lease = vault("sys/leases/renew", {"lease_id": self.lease["lease_id"]}, self.token)
            return min(token_ttl, lease["lease_duration"])
        except urllib.error.HTTPError as error:
            if error.code in (400, 403):
                return 0
            raise

    def close(self):
        with contextlib.suppress(OSError):  # The lease ends with its token.
            vault("auth/token/revoke-self", {}, self.token)

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if time.monotonic() < valid_until else 503)
        self.end_headers()

signal.signal(signal.SIGTERM, lambda *_: stop.set())
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
while not stop.wait(pause):
    try:
        now, old = time.monotonic(), current
        valid_until = now + (current.renew() if current else 0)
        if not current or valid_until - now < current.ttl * 0.75:
            current = Session()
            valid_until = now + current.ttl
            print("the pool now connects as", current.lease["data"]["username"], flush=True)
            if old:
                old.close()
        pause, failures = (valid_until - now) / 3, 0
    except Exception as error:
        logging.warning("Vault upkeep failed: %s", error)
        pause, failures = min(2 ** failures, 8) * random.uniform(0.7, 1), failures + 1
if current:
    current.close()
