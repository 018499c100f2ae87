"""A proxy that reads the shop's API key for each request with a TLS certificate login. Its bug, after
hashicorp/vault-lambda-extension#148, is that only the clock makes it log in again and a 403 never does."""
import http.server, json, logging, os, random, ssl, threading, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
TLS.load_cert_chain(os.environ["VAULT_CLIENT_CERT"], os.environ["VAULT_CLIENT_KEY"])
lock = threading.Lock()
api_key, token, login_at, retry_at, failures = None, None, 0, 0, 0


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


def current_key():
    """Read the key. The last one bridges an outage, but is dropped when Vault denies access to it."""
    global api_key, token, login_at, retry_at, failures
    if time.monotonic() >= retry_at and lock.acquire(blocking=False):
        try:
            if time.monotonic() >= login_at:
                auth = vault("auth/cert/login", {"name": "app"})["auth"]
                token, login_at = auth["client_token"], time.monotonic() + auth["lease_duration"] * 0.85
            api_key = vault("secret/data/shop", token=token)["data"]["data"]["api_key"]
            failures = 0
        except Exception as error:
            logging.warning("read failed: %s", error)
            failures += 1
            retry_at = time.monotonic() + min(2 ** failures, 6) * random.uniform(0.5, 1)
            if getattr(error, "code", None) == 403:
                api_key = None
        finally:
            lock.release()
    return api_key


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if current_key() else 503)
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
server.serve_forever()
