"""A sidecar that holds database credentials with a JWT login. Its bug, after UKHomeOffice/vault-sidekick#89, is that
it takes "lease not found" for a passing error and renews the lost lease for ever instead of fetching another."""
import http.server, json, logging, os, pathlib, random, ssl, threading, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
token, lease, rotate, valid_until, failures = None, None, True, 0, 0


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


def login():
    jwt = pathlib.Path(os.environ["VQ_JWT_FILE"]).read_text().strip()
    auth = vault("auth/jwt/login", {"role": "app", "jwt": jwt})["auth"]
    return auth["client_token"], auth["lease_duration"]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if time.monotonic() < valid_until else 503)
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
while True:
    try:
        now = time.monotonic()
        if token:
            token_ttl = vault("auth/token/renew-self", {}, token)["auth"]["lease_duration"]
        else:
            token, token_ttl = login()
        if not rotate:
            ttl = min(token_ttl, vault("sys/leases/renew", {"lease_id": lease["lease_id"]}, token)["lease_duration"])
            if ttl < full_ttl * 0.75:  # A maximum TTL is near: start over with a new token and a new lease.
                token, token_ttl = login()
                rotate = True
        if rotate:
            lease = vault("database/creds/workflow-readonly", token=token)
            ttl = full_ttl = min(token_ttl, lease["lease_duration"])
            rotate = False
            print("the pool now connects as", lease["data"]["username"], flush=True)
        valid_until, failures = now + ttl, 0
    except Exception as error:
        logging.warning("renewal failed and is rescheduled: %s", error)
        failures += 1
        if getattr(error, "code", None) == 403:
            token = None
    time.sleep(min(2 ** failures, 8) * random.uniform(0.5, 1) if failures else ttl / 3)
