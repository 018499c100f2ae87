"""A service that holds database credentials with an AppRole login. Its bug, after spring-projects/spring-vault#815,
is that it keeps its lease when it moves to a new token, although the lease ends with the token that made it."""
import http.server, json, logging, os, random, ssl, threading, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
APPROLE = {"role_id": os.environ["VAULT_ROLE_ID"], "secret_id": os.environ["VAULT_SECRET_ID"]}
token, login_at, lease, renew_at, valid_until, failures = None, 0, None, 0, 0, 0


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


def extend_lease():
    """Return the lease's new TTL, or 0 if Vault no longer knows the lease."""
    try:
        return vault("sys/leases/renew", {"lease_id": lease["lease_id"]}, token)["lease_duration"]
    except urllib.error.HTTPError as error:
        if error.code != 400:
            raise
        return 0


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if time.monotonic() < valid_until else 503)
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
while True:
    try:
        now = time.monotonic()
        if now >= login_at:
            auth = vault("auth/approle/login", APPROLE)["auth"]
            token, login_at = auth["client_token"], now + auth["lease_duration"] * 0.6
        if now >= renew_at:
            ttl = extend_lease() if lease else 0
            if not lease or ttl < lease["lease_duration"] * 0.75:
                lease = vault("database/creds/workflow-readonly", token=token)
                ttl = lease["lease_duration"]
                print("the pool now connects as", lease["data"]["username"], flush=True)
            renew_at, valid_until = now + ttl * 0.65, now + ttl
        failures = 0
    except Exception as error:
        logging.warning("Vault upkeep failed: %s", error)
        failures += 1
        if getattr(error, "code", None) == 403:
            login_at = 0
    time.sleep(min(2 ** failures, 8) * random.uniform(0.5, 1) if failures else 0.5)
