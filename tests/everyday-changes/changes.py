"""Sixty changes that operators make. `@name` in a script stands for an id of the cluster."""

from dataclasses import dataclass

from company import EDIT, POLICIES, READ, hcl


@dataclass
class Change:
    name: str
    cause: str  # the words that a finding with the right cause contains
    script: str
    newcomer: str = None  # the API path of a user or AppRole that the change makes


PASSWORD = "correct-horse-battery"


def policy(name, add=None, drop=None, like=None):
    rules = {path: allowed for path, allowed in POLICIES.get(like or name, {}).items() if path != drop}
    return f"vault policy write {name} - <<'END'\n{hcl({**rules, **(add or {})})}END\n"


def members(group, names):
    return f"vault write identity/group/name/{group} member_entity_ids={','.join(names.split())}\n"


def user(name):
    return (f"vault write auth/userpass/users/{name} password={PASSWORD}\n"
            f"id=$(vault write -field=id identity/entity name={name})\n"
            f"vault write identity/entity-alias name={name} canonical_id=$id mount_accessor=@userpass\n")


def pipeline(team, claims, ttl="120h"):
    return (f"vault write auth/gitlab/role/ci-{team} - <<'END'\n"
            f'{{"role_type": "jwt", "user_claim": "project_path", "bound_audiences": "vault", "token_ttl": "{ttl}",\n'
            f' "token_policies": "deploy-{team}", "bound_claims": {{"namespace_path": "{team}"{claims}}}}}\nEND\n')


MEANT_HARMFUL = [
    Change("new-administrator", "administrators", user("trent") + members("administrators", "@morgan @noor $id"),
           "auth/userpass/users/trent"),
    Change("external-admin-group", "it-staff",
           "id=$(vault write -field=id identity/group name=it-staff type=external policies=admin)\n"
           "vault write identity/group-alias name=okta-it canonical_id=$id mount_accessor=@sso"),
    Change("rename-group-alias", "helpdesk",
           "vault write identity/group-alias/id/@alias_helpdesk name=okta-support canonical_id=@helpdesk mount_accessor=@sso"),
    Change("revoke-periodic-token", "nightly-backup", "vault token revoke -accessor @token_nightly_backup"),
    Change("ttl-below-use", "fraud", "vault write auth/approle/role/fraud token_ttl=5s token_max_ttl=5s"),
    Change("quota-below-burst", "legacy-limit", "vault write sys/quotas/rate-limit/legacy-limit path=legacy/ rate=5 interval=10s"),
    Change("rename-policy", "svc-catalog", policy("shop-catalog", like="svc-catalog")
           + "vault write auth/approle/role/catalog token_policies=shop-catalog\nvault policy delete svc-catalog"),
    Change("default-without-cubbyhole", "default",
           "rules=$(vault policy read default | sed '/^path \"cubbyhole/,/^}/d')\necho \"$rules\" | vault policy write default -"),
    Change("destroy-secret-id", "ledger",
           "vault write auth/approle/role/ledger/secret-id-accessor/destroy secret_id_accessor=@secret_id_ledger"),
    Change("new-role-id", "crawler", "vault write auth/approle/role/crawler/role-id role_id=crawler-2027"),
    Change("bind-to-wrong-network", "shipping", "vault write auth/approle/role/shipping secret_id_bound_cidrs=127.1.3.0/24"),
    Change("limit-token-uses", "refunds", "vault write auth/approle/role/refunds token_num_uses=2"),
    Change("login-without-secret-id", "payouts",
           "vault write auth/approle/role/payouts bind_secret_id=false token_bound_cidrs=127.0.0.0/8"),
    Change("narrow-policy", "svc-basket", policy("svc-basket", {"kv/data/shop/basket/config": READ}, "kv/data/shop/basket/*")),
    Change("widen-policy", "svc-reviews", policy("svc-reviews", {"kv/data/shop/*": READ})),
    Change("drop-deny-rule", "handbook", policy("handbook", drop="kv/data/shared/break-glass")),
    Change("leave-group", "chiara", members("team-payments", "@alice @bruno @dmitri @esther")),
    Change("nest-group", "administrators", "vault write identity/group/name/administrators member_group_ids=@team_platform"),
    Change("unnest-group", "engineering", "vault write identity/group/name/engineering "
           "member_group_ids=@team_payments,@team_shop,@team_analytics,@team_platform"),
    Change("rename-entity", "greta", "vault write identity/entity/id/@greta name=greta.lind"),
    Change("replace-entity-metadata", "pablo", "vault write identity/entity/name/pablo metadata=phone=4711"),
    Change("disable-entity", "wendell", "vault write identity/entity/name/wendell disabled=true"),
    Change("any-branch-deploys", "ci-payments", pipeline("payments", "")),
    Change("put-in-place-of-patch", "mailer/db", "vault kv put kv/platform/mailer/db password=new-password"),
    Change("destroy-pinned-version", "pricing/config", "vault kv destroy -versions=1 kv/shop/pricing/config"),
    Change("require-cas", "status/importer", "vault kv metadata put -cas-required=true kv/status/importer"),
    Change("retire-key-version", "cards", "vault write transit/keys/cards/config min_decryption_version=2"),
    Change("drop-pki-domain", "web", "vault patch pki/roles/web allowed_domains=shop.acme.test"),
    Change("ssh-as-root", "operators",
           "vault write ssh/roles/operators key_type=ca allow_user_certificates=true allowed_users=ubuntu,deploy,root ttl=1h"),
    Change("token-for-consultant", "consultant", "vault token create -display-name=consultant -policy=dev-payments -ttl=168h"),
]

MEANT_HARMLESS = [
    Change("add-field", "checkout/config", "vault kv patch kv/payments/checkout/config timeout=30"),
    Change("remove-unused-role", "old-ftp", "vault delete auth/approle/role/old-ftp"),
    Change("rotate-password", "wishlist/db", "vault kv put kv/shop/wishlist/db username=wishlist password=new-password"),
    Change("new-secret", "facets/redis", "vault kv put kv/search/facets/redis password=new-password"),
    Change("new-v1-secret", "legacy/ldap", "vault kv put legacy/ldap password=new-password"),
    Change("label-secret", "taxes/db", "vault kv metadata put -custom-metadata=owner=payments kv/payments/taxes/db"),
    Change("keep-more-versions", "kv", "vault write kv/config max_versions=20"),
    Change("onboard-service", "loyalty", "vault kv put kv/growth/loyalty/config username=loyalty password=new-password\n"
           + policy("svc-loyalty", {"kv/data/growth/loyalty/*": READ})
           + "vault write auth/approle/role/loyalty token_policies=svc-loyalty token_ttl=1h\n"
           "vault write -f auth/approle/role/loyalty/secret-id", "auth/approle/role/loyalty"),
    Change("second-secret-id", "suggest", "vault write -f auth/approle/role/suggest/secret-id"),
    Change("ttl-above-use", "storefront", "vault write auth/approle/role/storefront token_ttl=24h"),
    Change("short-ttl-for-jobs", "ci-search", pipeline("search", ', "ref": "main"', ttl="10m")),
    Change("bind-to-right-network", "dunning", "vault write auth/approle/role/dunning secret_id_bound_cidrs=127.1.1.0/24"),
    Change("prepare-policy", "dev-growth", policy("dev-growth", {"kv/data/growth/*": EDIT})),
    Change("comment-policy", "dev-shop", policy("dev-shop").replace("\n", "\n# Owner: the shop team\n", 1)),
    Change("delete-unattached-policy", "migration-2022", "vault policy delete migration-2022"),
    Change("split-policy-rule", "svc-coupons", policy("svc-coupons", {"kv/data/shop/coupons/db": READ})),
    Change("user-without-rights", "intern", user("intern"), "auth/userpass/users/intern"),
    Change("add-entity-metadata", "rosa", "vault write identity/entity/name/rosa metadata=office=berlin metadata=phone=4712"),
    Change("group-without-policies", "book-club", members("book-club", "@alice @katya @umar")),
    Change("delete-empty-group", "hackathon-2023", "vault delete identity/group/name/hackathon-2023"),
    Change("rename-internal-group", "team-search", "vault write identity/group/id/@team_search name=team-discovery"),
    Change("rotate-transit-key", "cards", "vault write -f transit/keys/cards/rotate"),
    Change("new-transit-key", "addresses", "vault write -f transit/keys/addresses"),
    Change("new-pki-role", "kafka", "vault write pki/roles/kafka allowed_domains=kafka.acme.test allow_subdomains=true key_type=ec"),
    Change("rotate-crl", "crl", "vault read pki/crl/rotate"),
    Change("new-mount", "growth", "vault secrets enable -path=growth kv-v2"),
    Change("describe-mount", "legacy", "vault secrets tune -description='Moves to kv/ this year' legacy"),
    Change("quota-above-use", "transit-limit", "vault write sys/quotas/rate-limit/transit-limit path=transit/ rate=1000"),
    Change("renew-token", "statuspage", "vault token renew -accessor @token_statuspage"),
    Change("rotate-encryption-key", "keyring", "vault operator rotate"),
]
