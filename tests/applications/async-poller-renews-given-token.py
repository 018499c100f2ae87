"""An asyncio service that polls the shop's API key and renews the periodic token it was given.
It keeps the last key through an outage, and exits with an error once Vault refuses the token."""
import asyncio, json, logging, os, random, ssl, sys, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
settings = {}


class TokenRefused(Exception):
    pass


def send(method, url, hops=3):
    request = urllib.request.Request(url, method=method, headers={"X-Vault-Token": os.environ["VAULT_TOKEN"]})
    try:
        with urllib.request.urlopen(request, timeout=4, context=TLS) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        if error.code == 307 and hops:
            return send(method, error.headers["Location"], hops - 1)
        if error.code == 403:
            raise TokenRefused from None
        raise


async def persist(method, path, longest_pause):
    pause = 1
    while True:
        try:
            return await asyncio.to_thread(send, method, f"{os.environ['VAULT_ADDR']}/v1/{path}")
        except TokenRefused:
            raise
        except Exception as error:
            logging.warning("%s failed: %s", path, error)
        await asyncio.sleep(pause * random.uniform(0.7, 1))
        pause = min(pause * 2, longest_pause)


async def renew():
    while True:
        answer = await persist("POST", "auth/token/renew-self", 3)
        await asyncio.sleep(answer["auth"]["lease_duration"] / 3)


async def poll():
    while True:
        settings.update((await persist("GET", "secret/data/shop", 10))["data"]["data"])
        await asyncio.sleep(5)


async def health(reader, writer):
    while (await reader.readline()).strip():
        pass
    status = "200 OK" if "api_key" in settings else "503 Service Unavailable"
    writer.write(f"HTTP/1.0 {status}\r\nContent-Length: 0\r\n\r\n".encode())
    writer.close()


async def main():
    async with await asyncio.start_server(health, "127.0.0.1", int(os.environ["PORT"])):
        await asyncio.gather(renew(), poll())


try:
    asyncio.run(main())
except TokenRefused:
    sys.exit("Vault refuses the token; restart this service with a new one")
