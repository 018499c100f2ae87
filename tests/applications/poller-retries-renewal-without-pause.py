"""A service that polls the shop's API key with an AppRole login. Its bug, after hashicorp/consul#10862, is that the
thread that keeps its token alive tries again without any pause when Vault answers with an error."""
import http.server, json, logging, os, random, ssl, threading, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
APPROLE = {"role_id": os.environ["VAULT_ROLE_ID"], "secret_id": os.environ["VAULT_SECRET_ID"]}
logged_in, refused = threading.Event(), threading.Event()
api_key, token, failures = None, None, 0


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


def keep_token():
    global token
    full_ttl = None
    while True:
        try:
            auth = vault("auth/token/renew-self", {}, token)["auth"] if full_ttl else None
            if not auth or auth["lease_duration"] < full_ttl * 0.75:
                auth = vault("auth/approle/login", APPROLE)["auth"]
                token, full_ttl = auth["client_token"], auth["lease_duration"]
                logged_in.set()
            refused.clear()
            refused.wait(auth["lease_duration"] / 3)
        except Exception as error:
            logging.warning("token upkeep failed: %s", error)
            if getattr(error, "code", None) == 403:
                full_ttl = None


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if api_key else 503)
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
threading.Thread(target=keep_token, daemon=True).start()
while logged_in.wait():
    try:
        api_key = vault("secret/data/shop", token=token)["data"]["data"]["api_key"]
        failures = 0
    except Exception as error:
        logging.warning("poll failed: %s", error)
        failures += 1
        if getattr(error, "code", None) == 403:
            refused.set()
    time.sleep(min(2 ** failures, 8) * random.uniform(0.7, 1) if failures else 5)
