disable_mlock = true
api_addr      = "http://10.2.0.13:8200"
cluster_addr  = "https://10.2.0.13:8201"
listener "tcp" {
  address     = "10.2.0.13:8200"
  tls_disable = true
}
storage "raft" {
  path    = "/var/lib/vault"
  node_id = "vault-3"
  retry_join { leader_api_addr = "http://10.1.0.11:8200" }
  retry_join { leader_api_addr = "http://10.1.0.12:8200" }
  retry_join { leader_api_addr = "http://10.2.0.13:8200" }
}
