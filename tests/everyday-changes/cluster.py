"""The living cluster: the node of `upgrade-changes`, with lasting connections and restores."""

import contextlib
import json
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "upgrade-changes"))

from server import HOST, PORT, Server, environment, wait_for  # noqa: E402


class Cluster(Server):
    def __init__(self, folder):
        super().__init__(folder)
        self.connections = {}

    def send(self, method, path, body=None, token=None, address="127.0.0.1"):
        """One request from `address`, over a connection that stays open."""
        if address not in self.connections:
            self.connections[address] = self.connect()
            self.connections[address].source_address = (address, 0)
        return self.request(method, path, body, token, connection=self.connections[address])

    def root_request(self, method, path, body=None):
        response = self.send(method, path, body, self.root)
        if response.status >= 300:
            raise RuntimeError(f"{method} {path}: {response.status} {response.raw.decode()}")
        return response

    def write(self, path, /, **body):
        return self.root_request("POST", path, body)

    def snapshot(self):
        return self.root_request("GET", "sys/storage/raft/snapshot").raw

    def restore(self, snapshot):
        """Replace the store of the running node, and wait until it serves the snapshot or has sealed itself."""
        log = self.folder / "server.log"
        offset = log.stat().st_size
        with contextlib.closing(self.connect()) as connection:
            connection.request("POST", "/v1/sys/storage/raft/snapshot-force", snapshot, {"X-Vault-Token": self.root})
            response = connection.getresponse()
            if response.status >= 300:
                raise RuntimeError(f"restore: {response.status} {response.read().decode()}")
        ends = (b"post-unseal setup complete", b"vault is sealed")
        wait_for("end of the restore", lambda: any(end in log.read_bytes()[offset:] for end in ends))
        for connection in self.connections.values():
            connection.close()

    def run_script(self, program, script):
        """Run a change in the environment that a rehearsal gives it."""
        commands = self.folder / "bin"
        if not commands.exists():
            commands.mkdir()
            (commands / "vault").symlink_to(Path(program).resolve())
        certificate = str(self.authority.own.certificate)
        variables = {**environment(self.folder), "PATH": f"{commands}:/usr/local/bin:/usr/bin:/bin",
                     "VAULT_ADDR": f"https://{HOST}:{PORT}", "VAULT_TOKEN": self.root,
                     "VAULT_CACERT": certificate, "CURL_CA_BUNDLE": certificate}
        done = subprocess.run(["sh", script], env=variables, cwd=script.parent.parent, capture_output=True, text=True)
        if done.returncode:
            raise RuntimeError(f"{script} exits with {done.returncode}: {done.stderr}")
        return done.stdout


@contextlib.contextmanager
def restored(program, folder):
    """A running cluster with the store of `folder/prod.snap`, and what `build` noted about the company."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as scratch, Cluster(Path(scratch) / "server") as cluster:
        cluster.start(program)
        cluster.restore((folder / "prod.snap").read_bytes())
        *cluster.keys, cluster.root = [line.split()[-1] for line in (folder / "keys").read_text().splitlines() if line]
        cluster.stop()
        cluster.start(program)
        cluster.root_request("DELETE", "sys/audit/file")
        yield cluster, json.loads((folder / "company.json").read_text())
