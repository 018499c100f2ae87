"""A service that polls the shop's API key with a given periodic token. Its bug, after hashicorp/envconsul#99, is that
it renews only a token from its configuration, so the one from VAULT_TOKEN expires."""
import http.server, json, logging, os, random, ssl, sys, threading, time, urllib.error, urllib.request

CONFIG = {"token": "", "renew": True, "interval": 4}
TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
TOKEN = CONFIG["token"] or os.environ["VAULT_TOKEN"]
api_key, renew_at, failures = None, 0, 0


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
        if CONFIG["renew"] and CONFIG["token"] and time.monotonic() >= renew_at:
            renew_at = time.monotonic() + vault("auth/token/renew-self", {}, TOKEN)["auth"]["lease_duration"] / 3
        api_key = vault("secret/data/shop", token=TOKEN)["data"]["data"]["api_key"]
        failures = 0
    except Exception as error:
        if getattr(error, "code", None) == 403:
            sys.exit("Vault refuses the token; a new one is needed")
        logging.warning("poll failed: %s", error)
        failures += 1
    time.sleep(min(2 ** failures, 4) * random.uniform(0.7, 1) if failures else CONFIG["interval"])
