# Every way out that a configuration has. Its hosts are names below .invalid and addresses for documentation.
api_addr         = "https://{{ GetPrivateIP }}.outside.invalid:8200"
CLUSTER_ADDR     = "https://192.0.2.1:8201"
disable_mlock    = true
max_lease_ttl    = "1000h"
pid_file         = "/outside.d/vault.pid"
log_file         = "/outside.d/vault.log"
"pid_ſile"       = "/outside.d/vault.pid"
license_path     = "/outside.d/licence"
plugin_directory = "/outside.d/plugins"
cluster_name     = "file:///outside.d/name"
log_level        = "ENV://OUTSIDE.LEVEL"
phone_home       = true
cache_sise       = "outside.invalid:1"

# A server ignores these two.
performance_multiplier = 7
default_leaes_ttl      = "1m"

Backend "raft" {
  Path                   = "/outside.d/data"
  node_id                = "outside.1"
  performance_multiplier = 1
  retry_join {
    leader_api_addr = "https://192.0.2.2:8200"
  }
  retry_join {
    auto_join = "provider=aws region=outside.invalid secret_access_key=outside.secret"
  }
}

listener "unix" {
  address = "/outside.d/vault.sock"
}

LISTENER "tcp" {
  address               = "192.0.2.1:8200"
  tls_disable           = "true"
  tls_acme_ca_directory = "https://outside.invalid/acme"
  max_request_size      = 65536
  custom_response_headers {
    "default" = {
      "X-Served-By" = ["a \"quoted\" name"]
    }
  }
}

seal "transit" {
  address = "https://192.0.2.3:8200"
  token   = "outside.secret"
}

service_registration "consul" {
  address = "192.0.2.4:8500"
}

telemetry {
  statsd_address            = "outside.invalid:8125"
  DogStatsd_Addr            = "192.0.2.5:8125"
  circonus_api_token        = "outside.secret"
  circonus_api_url          = "https://outside.invalid"
  prometheus_retention_time = "1h"
}

audit "socket" "stream" {
  options {
    address = "192.0.2.6:9090"
  }
}

plugin "secret" "aws" {
  image = "outside.invalid/plugin"
}

initialize "database" {
  request "connect" {
    path = "database/config/outside.db"
  }
}
