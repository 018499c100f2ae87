"""A gateway that reads the shop's API key for each request with a Kubernetes login. Its bug, after
external-secrets/external-secrets#1273, is that each request builds a new client and so logs in again."""
import contextlib, http.server, json, logging, os, pathlib, random, ssl, threading, time
import urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
lock = threading.Lock()
api_key, retry_at, failures = None, 0, 0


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


@contextlib.contextmanager
def session():
    jwt = pathlib.Path(os.environ["VQ_JWT_FILE"]).read_text().strip()
    token = vault("auth/kubernetes/login", {"role": "app", "jwt": jwt})["auth"]["client_token"]
    try:
        yield token
    finally:
        with contextlib.suppress(OSError):
            vault("auth/token/revoke-self", {}, token)


def current_key():
    """Read the key, or return the last one while Vault fails or another request is reading it."""
    global api_key, retry_at, failures
    if time.monotonic() >= retry_at and lock.acquire(blocking=False):
        try:
            with session() as token:
                api_key = vault("secret/data/shop", token=token)["data"]["data"]["api_key"]
            failures = 0
        except Exception as error:
            logging.warning("read failed: %s", error)
            failures += 1
            retry_at = time.monotonic() + min(2 ** failures, 8) * random.uniform(0.5, 1)
        finally:
            lock.release()
    return api_key


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if current_key() else 503)
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
server.serve_forever()
