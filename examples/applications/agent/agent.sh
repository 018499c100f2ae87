#!/bin/sh
# Starts the Agent of the server in $1, in the private folder that has its role id and secret id.
config=$PWD/agent.hcl
cd "$(dirname "$VQ_ROLE_ID_FILE")" || exit
# The Agent deletes this file when it has read it.
printf %s "$VAULT_SECRET_ID" >secret-id
printf %s "$VAULT_ROLE_ID" >role-id
exec env -u VAULT_TOKEN -u BAO_TOKEN "$1" agent -config="$config"
