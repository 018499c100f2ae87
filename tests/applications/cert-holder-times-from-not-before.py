"""A service that holds a PKI certificate with a TLS certificate login. Its bug, after hashicorp/consul-template#1394,
is that it waits 85% of NotAfter minus NotBefore, which Vault backdates, so a certificate expires before the next."""
import calendar, contextlib, http.server, json, logging, os, random, re, ssl, threading, time
import urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
TLS.load_cert_chain(os.environ["VAULT_CLIENT_CERT"], os.environ["VAULT_CLIENT_KEY"])
bundle, not_after, failures = None, 0, 0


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


def validity(pem):
    """Return NotBefore and NotAfter, the first two UTCTime values of a certificate."""
    stamps = re.findall(rb"\x17\x0d(\d{12})Z", ssl.PEM_cert_to_DER_cert(pem))[:2]
    return [calendar.timegm(time.strptime(stamp.decode(), "%y%m%d%H%M%S")) for stamp in stamps]


def issue():
    token = vault("auth/cert/login", {"name": "app"})["auth"]["client_token"]
    try:
        return vault("pki/issue/web", {"common_name": "web.example.test"}, token)["data"]
    finally:
        with contextlib.suppress(OSError):
            vault("auth/token/revoke-self", {}, token)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if time.time() < not_after else 503)
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
while True:
    try:
        bundle = issue()
        not_before, not_after = validity(bundle["certificate"])
        print("now serving certificate", bundle["serial_number"], flush=True)
        pause, failures = (not_after - not_before) * 0.85, 0
    except Exception as error:
        logging.warning("no new certificate: %s", error)
        failures += 1
        pause = min(2 ** failures, 8) * random.uniform(0.5, 1)
    time.sleep(pause)
