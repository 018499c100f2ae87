"""A service that polls the shop's API key with a Kubernetes login. Its bug, after spring-projects/spring-vault#449,
is that it reads the JWT file only at its start, so later logins send an expired JWT."""
import http.server, json, logging, os, pathlib, random, ssl, threading, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
LOGIN = {"role": "app", "jwt": pathlib.Path(os.environ["VQ_JWT_FILE"]).read_text().strip()}
api_key, token, renew_at, failures = None, None, 0, 0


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


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if api_key else 503)
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
while True:
    try:
        if token and time.monotonic() >= renew_at:
            ttl = vault("auth/token/renew-self", {}, token)["auth"]["lease_duration"]
            renew_at = time.monotonic() + ttl / 3
            if ttl < full_ttl * 0.75:  # The maximum TTL is near.
                token = None
        if not token:
            auth = vault("auth/kubernetes/login", LOGIN)["auth"]
            token, full_ttl = auth["client_token"], auth["lease_duration"]
            renew_at = time.monotonic() + full_ttl / 3
        api_key = vault("secret/data/shop", token=token)["data"]["data"]["api_key"]
        failures = 0
    except Exception as error:
        logging.warning("poll failed: %s", error)
        failures += 1
        if getattr(error, "code", None) == 403:
            token = None
    time.sleep(min(2 ** failures, 8) * random.uniform(0.7, 1) if failures else 4)
