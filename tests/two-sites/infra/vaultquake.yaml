kind: deployment
server: vault@1.21.4
audit: none
sites: { east: [vault-1, vault-2], west: [vault-3], round_trip: 20ms, clients: east }
