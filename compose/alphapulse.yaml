# Three nodes with Raft storage that keep the exchange API keys of a trading platform's tenants.
#
# Written by `vaultquake compose alphapulse` from the blueprint; edit the blueprint, not this file. The node configurations
# and certificates must be in the same folder: `vaultquake compose alphapulse --out DIR` writes all files there, the keys with
# mode 0600. Then, in DIR:
#
#     docker-compose up -d                              (or `docker compose up -d`)
#     vaultquake compose alphapulse --out . --bootstrap
#     vaultquake run SCENARIO --backend attach --cluster cluster.yaml
#
# VAULTQUAKE_IMAGE selects any image with `bao` on its PATH. Without a registry, build one with
# `vaultquake server image`.
services:
  n1:
    image: ${VAULTQUAKE_IMAGE:-openbao/openbao:2.7.2}
    container_name: alphapulse-n1
    hostname: n1
    entrypoint: ["bao", "server", "-config=/node/server.hcl"]
    working_dir: /node
    # The user who wrote the keys can read them, and owns the files that the node writes.
    user: "${VAULTQUAKE_UID:-0}:${VAULTQUAKE_GID:-0}"
    environment: { HOME: /node, TZ: UTC, CHECKPOINT_DISABLE: "1", AWS_EC2_METADATA_DISABLED: "true", OPTOUT_LICENSE_REPORTING: "true" }
    # No automatic restart: a stopped node stays down until a command starts it.
    restart: "no"
    ports: ["127.0.0.1:8200:8200"]
    volumes:
      - ./n1:/node
      - ./tls/n1.pem:/tls/n1.pem:ro
      - ./tls/n1.key:/tls/n1.key:ro
  n2:
    image: ${VAULTQUAKE_IMAGE:-openbao/openbao:2.7.2}
    container_name: alphapulse-n2
    hostname: n2
    entrypoint: ["bao", "server", "-config=/node/server.hcl"]
    working_dir: /node
    # The user who wrote the keys can read them, and owns the files that the node writes.
    user: "${VAULTQUAKE_UID:-0}:${VAULTQUAKE_GID:-0}"
    environment: { HOME: /node, TZ: UTC, CHECKPOINT_DISABLE: "1", AWS_EC2_METADATA_DISABLED: "true", OPTOUT_LICENSE_REPORTING: "true" }
    # No automatic restart: a stopped node stays down until a command starts it.
    restart: "no"
    ports: ["127.0.0.1:8202:8200"]
    volumes:
      - ./n2:/node
      - ./tls/n2.pem:/tls/n2.pem:ro
      - ./tls/n2.key:/tls/n2.key:ro
  n3:
    image: ${VAULTQUAKE_IMAGE:-openbao/openbao:2.7.2}
    container_name: alphapulse-n3
    hostname: n3
    entrypoint: ["bao", "server", "-config=/node/server.hcl"]
    working_dir: /node
    # The user who wrote the keys can read them, and owns the files that the node writes.
    user: "${VAULTQUAKE_UID:-0}:${VAULTQUAKE_GID:-0}"
    environment: { HOME: /node, TZ: UTC, CHECKPOINT_DISABLE: "1", AWS_EC2_METADATA_DISABLED: "true", OPTOUT_LICENSE_REPORTING: "true" }
    # No automatic restart: a stopped node stays down until a command starts it.
    restart: "no"
    ports: ["127.0.0.1:8204:8200"]
    volumes:
      - ./n3:/node
      - ./tls/n3.pem:/tls/n3.pem:ro
      - ./tls/n3.key:/tls/n3.key:ro
