"""A service that makes its own private key and has Vault sign it after a JWT login.
It asks for the next certificate when half of the time is left, and is healthy while the one it holds is valid."""
import contextlib, http.server, json, logging, os, random, ssl, subprocess, threading, time
import urllib.error, urllib.request
from dataclasses import dataclass, field

NAME = "web.example.test"
TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])


@dataclass(frozen=True)
class Identity:
    key: str = field(default="", repr=False)
    chain: str = ""
    expires: float = 0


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


def obtain():
    command = ["openssl", "req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", "-", "-subj", f"/CN={NAME}"]
    output = subprocess.run(command, check=True, capture_output=True, text=True, timeout=30).stdout
    key, marker, rest = output.partition("-----BEGIN CERTIFICATE REQUEST-----")
    with open(os.environ["VQ_JWT_FILE"]) as file:
        token = vault("auth/jwt/login", {"role": "app", "jwt": file.read().strip()})["auth"]["client_token"]
    try:
        signed = vault("pki/sign/web", {"csr": marker + rest, "common_name": NAME}, token)["data"]
    finally:
        with contextlib.suppress(OSError):
            vault("auth/token/revoke-self", {}, token)
    logging.info("got certificate %s", signed["serial_number"])
    return Identity(key, signed["certificate"] + "\n" + signed["issuing_ca"], signed["expiration"])


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if time.time() < identity.expires else 503)
        self.end_headers()


logging.basicConfig(level=logging.INFO)
identity, backoff = Identity(), 1
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
while True:
    try:
        identity, backoff = obtain(), 1
        time.sleep(max(1, (identity.expires - time.time()) * random.uniform(0.4, 0.5)))
    except Exception as error:
        logging.warning("keeping the present certificate: %s", error)
        time.sleep(backoff * random.uniform(0.7, 1))
        backoff = min(backoff * 2, 6)
