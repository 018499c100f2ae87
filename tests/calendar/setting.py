"""What the cases work with: a node with an audit device, certificates of a chosen lifetime, and PostgreSQL."""

import contextlib
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "upgrade-changes"))

from credentials import Pair, new_key, openssl, signing_request  # noqa: E402
from lab import Lab, error_of, rule  # noqa: E402
from server import HOST, Server, version, wait_for  # noqa: E402

YEARS = 1_800  # in days: far beyond the end of the calendar
AUTHORITY = ("basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign,cRLSign")


class Refused(Exception):
    """A client cannot do its work."""


def product(program):
    return version(program).split()[0].lower()


class Company(Lab):
    """Plants as root, and sends the requests of clients."""

    def __init__(self, server):
        super().__init__(server)
        self.write("sys/auth/approle/tune", max_lease_ttl=f"{YEARS}d")
        self.auth("cert", "cert")
        self.mount("secret", "kv")
        self.mount("database", "database", config={"max_lease_ttl": f"{YEARS}d"})
        self.write("database/config/main", plugin_name="postgresql-database-plugin", allowed_roles="*",
                   connection_url=f"postgresql://vault@{HOST}/postgres?sslmode=disable")

    def send(self, token, method, path, certificate=None, **body):
        response = self.server.request(method, path, body or None, token, certificate)
        if response.status >= 300:
            raise Refused(f"{method} {path}: {response.status} {error_of(response)}")
        return response

    def grant(self, name, *paths):
        """A secret called `name`, and a policy of that name for it and for `paths`."""
        self.write(f"secret/{name}", password=f"password-of-{name}")
        self.policy(name, rule(f"secret/{name}", "read"), *(rule(path, "read update") for path in paths))

    def token(self, name, parent=None, **options):
        self.grant(name)
        return self.send(parent or self.server.root, "POST", "auth/token/create", display_name=name, policies=[name],
                         **options).token

    def approle(self, name, *paths, **options):
        """Returns the credentials of a new role."""
        self.grant(name, *paths)
        role = f"auth/approle/role/{name}"
        self.write(role, **{"token_policies": [name], "token_ttl": "1d", "token_max_ttl": "2d", **options})
        return {"role_id": self.read(f"{role}/role-id")["role_id"], "secret_id": self.write(f"{role}/secret-id")["secret_id"]}

    def login(self, credentials):
        return self.send(None, "POST", "auth/approle/login", **credentials).token

    def certificate(self, name, days, *extensions, issuer=None, request=None):
        """Signed by `issuer` or by itself, for `request` or for a new key."""
        key = new_key(self.authority.folder)
        pair, settings = Pair(key.with_suffix(".pem"), key), key.with_suffix(".ext")
        settings.write_text("\n".join(extensions or ["extendedKeyUsage=clientAuth"]))
        signer = ("-CA", issuer.certificate, "-CAkey", issuer.key) if issuer else ("-key", key)
        openssl("x509", "-req", *signer, "-days", days, "-extfile", settings, "-out", pair.certificate,
                given=(request or signing_request(key, f"/CN={name}")).encode())
        return pair

    def listen_with(self, pair):
        for setting, source in (("tls_cert_file", pair.certificate), ("tls_key_file", pair.key)):
            Path(re.search(f'{setting} = "(.*)"', self.server.configuration.read_text())[1]).write_text(source.read_text())
        self.server.process.send_signal(signal.SIGHUP)


@contextlib.contextmanager
def postgresql():
    """PostgreSQL does not run as root, so it gets a user namespace with another id."""
    def command(program, *arguments):
        return ["unshare", "--map-user=1", max(Path("/usr/lib/postgresql").glob(f"*/bin/{program}"), default=program), *arguments]

    with tempfile.TemporaryDirectory() as data:
        subprocess.run(command("initdb", "--no-sync", "-A", "trust", "-U", "vault", data), check=True, stdout=subprocess.DEVNULL)
        with subprocess.Popen(command("postgres", "-F", "-D", data, "-h", HOST, "-k", data), stderr=subprocess.DEVNULL) as process:
            try:
                wait_for("PostgreSQL", lambda: subprocess.run(command("pg_isready", "-q", "-h", HOST)).returncode == 0)
                yield
            finally:
                process.send_signal(signal.SIGINT)


@contextlib.contextmanager
def running(program, folder):
    """OpenBao takes audit devices from its configuration, and Vault through its API."""
    declares_audit = product(program) == "openbao"
    with postgresql(), Server(folder / "server") as server:
        if declares_audit:
            with open(server.configuration, "a") as file:
                file.write(f'audit "file" "file" {{\n  options {{\n    file_path = "{server.audit_file}"\n  }}\n}}\n')
        server.start(program)
        if not declares_audit:
            server.enable_audit()
        yield Company(server)
