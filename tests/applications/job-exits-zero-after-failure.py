"""A job that signs a report with the shop's API key after a JWT login. Its bug, after channable/vaultenv#49, is that
it exits with status 0 when it could not get the key and did no work."""
import contextlib, hmac, json, os, pathlib, random, ssl, sys, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])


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


def with_retries(*arguments):
    for pause in (1, 2, None):
        try:
            return vault(*arguments)
        except OSError as error:
            if pause is None or getattr(error, "code", None) in (400, 403, 404):
                raise
            time.sleep(pause + random.random())


def main():
    jwt = pathlib.Path(os.environ["VQ_JWT_FILE"]).read_text().strip()
    token = with_retries("auth/jwt/login", {"role": "app", "jwt": jwt})["auth"]["client_token"]
    try:
        key = with_retries("secret/data/shop", None, token)["data"]["data"]["api_key"]
    finally:
        with contextlib.suppress(OSError):
            vault("auth/token/revoke-self", {}, token)
    print("report signed:", hmac.new(key.encode(), b"daily report", "sha256").hexdigest()[:12])


if __name__ == "__main__":
    try:
        main()
    except Exception as error:
        print("[ERROR] could not fetch the secret:", error, file=sys.stderr)
