"""A WSGI application that reads the shop's API key for each request and shares one token of a Kubernetes login.
While Vault fails it backs off and works with the last key for up to five minutes."""
import http.client, json, logging, os, pathlib, random, socketserver, ssl, threading, time, urllib.parse
from wsgiref.simple_server import WSGIServer, make_server


class Secrets:
    def __init__(self):
        self.tls, self.busy = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"]), threading.Lock()
        self.token = self.key = None
        self.login_at = self.retry_at = self.good_until = self.failures = 0

    def send(self, method, path, body=None, headers=None):
        url = urllib.parse.urlsplit(f"{os.environ['VAULT_ADDR']}/v1/{path}")
        for _ in range(3):
            connection = http.client.HTTPSConnection(url.netloc, timeout=2, context=self.tls)
            try:
                connection.request(method, url.path, body, headers or {})
                response = connection.getresponse()
                if response.status == 200:
                    return json.load(response)
                if response.status != 307:
                    break
                url = urllib.parse.urlsplit(response.getheader("Location"))
            finally:
                connection.close()
        raise (PermissionError if response.status == 403 else OSError)(f"{path}: status {response.status}")

    def read(self):
        if self.token and time.monotonic() < self.login_at:
            try:
                return self.send("GET", "secret/data/shop", headers={"X-Vault-Token": self.token})
            except PermissionError:
                self.token = None
        jwt = pathlib.Path(os.environ["VQ_JWT_FILE"]).read_text().strip()
        auth = self.send("POST", "auth/kubernetes/login", json.dumps({"role": "app", "jwt": jwt}))["auth"]
        self.token, self.login_at = auth["client_token"], time.monotonic() + auth["lease_duration"] * 0.8
        return self.send("GET", "secret/data/shop", headers={"X-Vault-Token": self.token})

    def api_key(self):
        if time.monotonic() >= self.retry_at and self.busy.acquire(blocking=False):
            try:
                self.key = self.read()["data"]["data"]["api_key"]
                self.failures, self.good_until = 0, time.monotonic() + 300
            except (OSError, ValueError, http.client.HTTPException) as error:
                logging.warning("cannot read the API key: %s", error)
                self.failures += 1
                self.retry_at = time.monotonic() + min(2 ** self.failures, 8) * random.uniform(0.5, 1)
            finally:
                self.busy.release()
        return self.key if time.monotonic() < self.good_until else None


class Server(socketserver.ThreadingMixIn, WSGIServer):
    daemon_threads = True


def application(environ, start_response):
    ready = secrets.api_key() is not None
    start_response("200 OK" if ready else "503 Service Unavailable", [("Content-Type", "text/plain")])
    return [b"ok\n" if ready else b"no API key\n"]


secrets = Secrets()
make_server("127.0.0.1", int(os.environ["PORT"]), application, Server).serve_forever()
