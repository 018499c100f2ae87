api_addr      = "http://127.0.0.1:8200"
cluster_addr  = "https://127.0.0.1:8201"
disable_mlock = true
#top
storage "raft" {
  path                   = "."
  performance_multiplier = 1
  retry_join { leader_api_addr = "http://localhost:8200" }
  #raft
}
listener "tcp" {
  address         = "127.0.0.1:8200"
  cluster_address = "127.0.0.1:8201"
  tls_disable     = true
  #listener
}
