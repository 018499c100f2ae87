"""A small company: its mounts, policies and identities, and what each client does all day."""

import os
from dataclasses import dataclass, field

import cluster  # noqa: F401 (makes `credentials` importable)
from credentials import JwtIssuer, b64, ssh_public_key

SERVICES = {
    "payments": "checkout ledger invoicing refunds fraud payouts taxes dunning".split(),
    "shop": "storefront basket catalog reviews wishlist pricing coupons shipping".split(),
    "search": "indexer crawler suggest ranking synonyms spellcheck facets querylog".split(),
    "analytics": "warehouse importer dashboards forecast exporter lakehouse notebooks scheduler".split(),
    "platform": "ingress mailer registry resolver logging bastion artifacts paging".split(),
}
PEOPLE = {
    "payments": "alice bruno chiara dmitri esther".split(),
    "shop": "farid greta hiroshi ingrid jamal".split(),
    "search": "katya lorenzo mirela nikhil olga".split(),
    "analytics": "pablo quinn rosa stefan tamar".split(),
    "platform": "umar vera wendell ximena yusuf".split(),
    "helpdesk": "zofia amir bianca".split(),
    "accounting": "cedric dalia".split(),
}
READ, USE, EDIT = ["read"], ["update"], ["create", "read", "update", "delete", "list"]
POLICIES = {
    **{f"svc-{name}": {f"kv/data/{team}/{name}/*": READ} for team, names in SERVICES.items() for name in names},
    **{f"dev-{team}": {f"kv/data/{team}/*": EDIT, f"kv/metadata/{team}/*": ["read", "list"]} for team in SERVICES},
    **{f"deploy-{team}": {f"kv/data/ci/{team}/*": READ} for team in SERVICES},
    "admin": {"*": EDIT + ["sudo"]},
    "personal": {"kv/data/people/{{identity.entity.name}}/*": EDIT},
    "by-office": {"kv/data/offices/{{identity.entity.metadata.office}}/*": READ},
    "handbook": {"kv/data/shared/*": READ, "kv/data/shared/break-glass": ["deny"]},
    "tickets": {"kv/data/helpdesk/*": READ},
    "books": {"kv/data/accounting/*": READ},
    "ssh-login": {"ssh/sign/operators": USE},
    "card-crypto": {"transit/encrypt/cards": USE, "transit/decrypt/cards": USE},
    "release-signing": {"transit/sign/releases": USE},
    "web-certs": {"pki/issue/web": USE},
    "mesh-certs": {"pki/issue/mesh": USE},
    "legacy-read": {"legacy/*": READ},
    "job-status": {"kv/data/status/*": EDIT},
    "monitoring": {"sys/mounts": READ, "sys/auth": READ},
    "backups": {"kv/data/backup/*": READ},
    "spawn-workers": {"auth/token/create/workers": USE},
    "reporting-db": {"database/creds/reporting": READ},
    "retired": {"kv/data/attic/*": READ},
    "migration-2022": {"legacy/*": EDIT},
}
POLICIES["dev-payments"]["kv/data/payments/hsm"] = ["deny"]
UNUSED_ROLES = ["old-ftp", "intranet", "faxgateway"]
SECRETS = [
    *(f"{team}/{name}/{leaf}" for team, names in SERVICES.items() for name in names for leaf in ("config", "db")),
    *(f"ci/{team}/deploy" for team in SERVICES),
    *(f"people/{name}/notes" for names in PEOPLE.values() for name in names),
    *"""offices/berlin/wifi offices/lisbon/wifi shared/vpn shared/break-glass helpdesk/zendesk accounting/bank
    backup/s3 status/importer payments/hsm attic/ftp attic/fax attic/mainframe""".split(),
]


def hcl(rules):
    return "".join(f'path "{path}" {{ capabilities = {allowed} }}\n' for path, allowed in rules.items()).replace("'", '"')


def get(path, *fields):
    """A request, and the fields of the response that the client needs."""
    return ["GET", path, None, fields]


def post(path, /, **body):
    return ["POST", path, body, ()]


def secret(path):
    return get(f"kv/data/{path}", "username", "password")


RENEW = post("auth/token/renew-self")


@dataclass
class Client:
    name: str
    work: list
    login: list = None  # path and body; without it the client has only its token
    token: str = None
    address: str = "127.0.0.1"
    returns: bool = False  # uses its token again after PAUSE seconds


PAUSE = 13


@dataclass
class Company:
    clients: list = field(default_factory=list)
    strangers: list = field(default_factory=list)  # have credentials, and are in no log
    ids: dict = field(default_factory=dict)  # what an operator would paste into a command


def plant_engines(vault):
    """Returns the policy and the requests of each service that does more than read its secrets."""
    vault.write("sys/mounts/kv", type="kv", options={"version": "2"})
    for path, kind in dict(legacy="kv", sandbox="kv", transit="transit", pki="pki", ssh="ssh", database="database").items():
        vault.write(f"sys/mounts/{path}", type=kind, config={"max_lease_ttl": "87600h"} if kind == "pki" else {})
    vault.wait_for_kv("kv")
    for path in [*SECRETS, "shop/pricing/config", "search/ranking/db"]:
        vault.write(f"kv/data/{path}", data={"username": path.split("/")[-2], "password": os.urandom(9).hex()})
    for path in ("solr", "smtp", "oracle"):
        vault.write(f"legacy/{path}", password=os.urandom(9).hex())
    for name, kind in {"cards": "aes256-gcm96", "releases": "ecdsa-p256", "prototype": "aes256-gcm96"}.items():
        vault.write(f"transit/keys/{name}", type=kind)
    stored = vault.write("transit/encrypt/cards", plaintext=b64("4111")).data["ciphertext"]
    vault.write("transit/keys/cards/rotate")
    vault.write("pki/root/generate/internal", common_name="Acme Root", key_type="ec", ttl="43800h")
    for name, domains in {"web": "shop.acme.test,www.acme.test", "mesh": "mesh.acme.test", "printers": "lan.test"}.items():
        vault.write(f"pki/roles/{name}", allowed_domains=domains, allow_subdomains=True, key_type="ec", ttl="72h")
    vault.write("ssh/config/ca", key_type="ed25519")
    vault.write("ssh/roles/operators", key_type="ca", allow_user_certificates=True, allowed_users="ubuntu,deploy", ttl="1h")
    vault.write("database/roles/reporting", db_name="postgres", creation_statements='CREATE ROLE "{{name}}"', default_ttl="1h")
    cards = "card-crypto", [post("transit/encrypt/cards", plaintext=b64("5500")), post("transit/decrypt/cards", ciphertext=stored)]
    return {
        "checkout": cards, "refunds": cards,
        "ingress": ("web-certs", [post("pki/issue/web", common_name=f"eu.{name}.acme.test") for name in ("shop", "www")]),
        "resolver": ("mesh-certs", [post("pki/issue/mesh", common_name="resolver.mesh.acme.test")]),
        "artifacts": ("release-signing", [post("transit/sign/releases", input=b64("release"))]),
        "indexer": ("legacy-read", [get("legacy/solr", "password")] * 60),
        "mailer": ("legacy-read", [get("legacy/smtp", "password")]),
        "importer": ("job-status", [post("kv/data/status/importer", data={"state": "done"})]),
        "scheduler": ("spawn-workers", [post("auth/token/create/workers", policies=["job-status"])]),
        "dashboards": ("reporting-db", []),
        "pricing": (None, [secret("shop/pricing/config?version=1")]),
        "notebooks": (None, [post("cubbyhole/session", state="open"), get("cubbyhole/session", "state")]),
    }


def plant_services(vault, company, extras):
    def approle(name, policies):
        path = f"auth/approle/role/{name}"
        vault.write(path, token_policies=policies, token_ttl="240h", token_max_ttl="720h")
        return vault.root_request("GET", f"{path}/role-id").data["role_id"]

    for subnet, (team, names) in enumerate(SERVICES.items(), 1):
        for number, name in enumerate(names):
            policy, more = extras.get(name, (None, []))
            role_id = approle(name, [f"svc-{name}", *filter(None, [policy])])
            issued = vault.write(f"auth/approle/role/{name}/secret-id").data
            company.ids[f"secret_id_{name}"] = issued["secret_id_accessor"]
            work = [secret(f"{team}/{name}/config"), secret(f"{team}/{name}/db"), *more, *[RENEW] * (number % 4 == 0)]
            login = ["auth/approle/login", {"role_id": role_id, "secret_id": issued["secret_id"]}]
            company.clients.append(Client(name, work, login, address=f"127.1.{subnet}.10", returns=number % 2 == 0))
            if name == "payouts":
                company.strangers.append(Client("payouts without a secret id", [], [login[0], {"role_id": role_id}]))
    for name in UNUSED_ROLES:
        approle(name, ["retired"])


def plant_people(vault, company, sign):
    def entity(name, mount, **settings):
        id = company.ids[name] = vault.write("identity/entity", name=name, **settings).data["id"]
        vault.write("identity/entity-alias", name=name, canonical_id=id, mount_accessor=company.ids[mount])
        return id

    def group(name, **settings):
        id = company.ids[name.replace("-", "_")] = vault.write("identity/group", name=name, **settings).data["id"]
        return id

    def sso(name, *groups):
        return ["auth/sso/login", {"role": "employee", "jwt": sign(sub=name, aud="vault", groups=["staff", *groups])}]

    vault.write("auth/sso/role/employee", role_type="jwt", user_claim="sub", groups_claim="groups", bound_audiences="vault",
                token_policies="personal,by-office", token_ttl="240h")
    external = {"helpdesk": ("tickets", secret("helpdesk/zendesk")), "accounting": ("books", secret("accounting/bank")),
                "oncall": ("ssh-login", post("ssh/sign/operators", public_key=ssh_public_key(), valid_principals="deploy"))}
    for name, (policy, _) in external.items():
        alias = vault.write("identity/group-alias", name=f"okta-{name}", mount_accessor=company.ids["sso"],
                            canonical_id=group(name, type="external", policies=[policy]))
        company.ids[f"alias_{name}"] = alias.data["id"]
    teams = []
    for team, names in PEOPLE.items():
        for number, name in enumerate(names):
            office = ("berlin", "lisbon")[number % 2]
            entity(name, "sso", metadata={"office": office})
            groups = [team] if team in external else ["oncall"] * (number == 1)
            work = [secret(f"people/{name}/notes"), secret(f"offices/{office}/wifi"), *(external[each][1] for each in groups)]
            if team in SERVICES:
                work += [secret(f"{team}/{SERVICES[team][number]}/db"), get(f"kv/metadata/{team}/?list=true"), secret("shared/vpn")]
            login = sso(name, *(f"okta-{each}" for each in groups))
            company.clients.append(Client(name, work, login, address="127.2.0.10", returns=number == 0))
        if team in SERVICES:
            teams.append(group(f"team-{team}", policies=[f"dev-{team}"], member_entity_ids=[company.ids[name] for name in names]))
    group("engineering", policies=["handbook"], member_group_ids=teams)
    group("hackathon-2023", policies=["retired"])
    users = {"morgan": ([], get("sys/mounts")), "noor": ([], get("sys/policies/acl?list=true")),
             "auditor": (["books"], secret("accounting/bank")), "kiosk": (["handbook"], secret("shared/vpn"))}
    for name, (policies, request) in users.items():
        password = os.urandom(9).hex()
        vault.write(f"auth/userpass/users/{name}", password=password, token_policies=policies, token_ttl="240h")
        entity(name, "userpass")
        company.clients.append(Client(name, [request], [f"auth/userpass/login/{name}", {"password": password}], address="127.2.0.10"))
    group("administrators", policies=["admin"], member_entity_ids=[company.ids["morgan"], company.ids["noor"]])
    company.strangers.append(Client("an employee in okta-it", [], sso("ivan", "okta-it")))


def plant_pipelines(vault, company, sign):
    def job(team, project, ref="main"):
        jwt = sign(aud="vault", namespace_path=team, project_path=f"{team}/{project}", ref=ref)
        return ["auth/gitlab/login", {"role": f"ci-{team}", "jwt": jwt}]

    for team, names in SERVICES.items():
        vault.write(f"auth/gitlab/role/ci-{team}", role_type="jwt", user_claim="project_path", bound_audiences="vault",
                    bound_claims={"namespace_path": team, "ref": "main"}, token_policies=f"deploy-{team}", token_ttl="120h")
        for name in names[:3]:
            company.clients.append(Client(f"pipeline {name}", [secret(f"ci/{team}/deploy")], job(team, name), address="127.3.0.10"))
        company.strangers.append(Client(f"a branch of {names[0]}", [], job(team, names[0], "feature")))


def plant_tokens(vault, company):
    vault.write("auth/token/roles/workers", allowed_policies="job-status", orphan=True, token_explicit_max_ttl="240h")
    uses = {"monitoring": get("sys/mounts"), "backups": secret("backup/s3"), "legacy-read": get("legacy/oracle", "password")}
    for name, policy, periodic in [("prometheus", "monitoring", True), ("nightly-backup", "backups", True),
                                   ("erp-bridge", "legacy-read", True), ("statuspage", "monitoring", False),
                                   ("restore-drill", "backups", False), ("cmdb", "monitoring", False)]:
        lifetime = {"period" if periodic else "ttl": "720h"}
        auth = vault.write("auth/token/create-orphan", display_name=name, policies=[policy], **lifetime).body["auth"]
        company.ids["token_" + name.replace("-", "_")] = auth["accessor"]
        company.clients.append(Client(name, [uses[policy], *[RENEW] * periodic], token=auth["client_token"], returns=True))


def plant(vault):
    company, issuer = Company(), JwtIssuer(vault.folder)

    def sign(**claims):
        return issuer.sign(exp=2**32, **claims)

    for name, rules in POLICIES.items():
        vault.write(f"sys/policies/acl/{name}", policy=hcl(rules))
    for path, kind in dict(approle="approle", userpass="userpass", sso="jwt", gitlab="jwt").items():
        vault.write(f"sys/auth/{path}", type=kind)
        company.ids[path] = vault.root_request("GET", f"sys/auth/{path}").data["accessor"]
        if kind == "jwt":
            vault.write(f"auth/{path}/config", jwt_validation_pubkeys=[issuer.public_key])
    plant_services(vault, company, plant_engines(vault))
    plant_people(vault, company, sign)
    plant_pipelines(vault, company, sign)
    plant_tokens(vault, company)
    vault.write("sys/quotas/rate-limit/global", rate=5000)
    return company
