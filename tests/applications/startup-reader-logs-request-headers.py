"""A service that reads the shop's API key once at its start with a given token. Its bug, after
nodevault/node-vault#124, is that the error of a failed request carries the headers, so the token reaches the log."""
import http.server, json, logging, os, random, ssl, sys, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])


class RequestError(Exception):
    def __init__(self, cause, options):
        super().__init__(f"{cause}; options: {options}")
        self.status = getattr(cause, "code", None)


def read(path):
    options = {"url": f"{os.environ['VAULT_ADDR']}/v1/{path}", "headers": {"X-Vault-Token": os.environ["VAULT_TOKEN"]}}
    try:  # For a GET, urllib follows a 307 by itself.
        with urllib.request.urlopen(urllib.request.Request(**options), timeout=3, context=TLS) as response:
            return json.load(response)["data"]["data"]
    except OSError as error:
        raise RequestError(error, options) from error


def load_key():
    for pause in (1, 2, 4, None):
        try:
            return read("secret/data/shop")["api_key"]
        except RequestError as error:
            logging.error("unexpected error connecting to Vault: %s", error)
            if pause is None or error.status in (403, 404):
                sys.exit("cannot start without the API key")
            time.sleep(pause + random.random())


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if api_key else 503)
        self.end_headers()


api_key = load_key()
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
server.serve_forever()
