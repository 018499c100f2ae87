// Holds database credentials with node-vault.
const { setTimeout: sleep } = require('node:timers/promises');
const nodeVault = require('node-vault');

delete process.env.VAULT_TOKEN; // Use only the token from AppRole.

async function login(vault) {
  const { VAULT_ROLE_ID: role_id, VAULT_SECRET_ID: secret_id } = process.env;
  return (await vault.approleLogin({ role_id, secret_id })).auth;
}

async function credentials(vault) {
  const lease = await vault.read('database/creds/workflow-readonly');
  console.log('new database credentials');
  return lease;
}

// The library's own renewal timers, with a new login when either reports expiry.
async function manual() {
  for (;;) {
    const vault = nodeVault();
    const auth = await login(vault);
    const lease = await credentials(vault);
    vault.on('token:error:renew', () => console.log('token renewal failed'));
    vault.on('lease:error:renew', () => console.log('lease renewal failed'));
    await vault.startTokenRenewal({ ttl: auth.lease_duration });
    vault.startLeaseRenewal(lease.lease_id, lease.lease_duration);
    await new Promise((resolve) => vault.once('token:expired', resolve).once('lease:expired', resolve));
    vault.stopAllRenewals();
  }
}

// Those timers stop at the first error, so renew in a loop with a timeout and backoff.
async function mended() {
  const vault = nodeVault({ requestOptions: { timeout: 3000 } });
  let auth, lease, full, backoff = 1000;
  for (;;) {
    try {
      if (lease) {
        const token = (await vault.tokenRenewSelf()).auth;
        const renewed = await vault.renew({ lease_id: lease.lease_id });
        // A lease ends with its token: replace both when either nears its maximum TTL.
        if (Math.min(token.lease_duration, renewed.lease_duration) <= full * 2 / 3) auth = lease = null;
      }
      auth ??= await login(vault);
      lease ??= await credentials(vault);
      full = Math.min(auth.lease_duration, lease.lease_duration);
      backoff = 1000;
      await sleep(full * 1000 / 4);
    } catch (error) {
      const status = error.response?.statusCode;
      console.log('will retry:', status ?? error.code ?? error.name);
      if (status === 400 || status === 403) auth = lease = null;
      await sleep(backoff * (1 + Math.random()) / 2);
      backoff = Math.min(backoff * 2, 4000);
    }
  }
}

setInterval(() => {}, 60_000); // The library's timers do not keep the process alive.
(process.argv.includes('--mended') ? mended() : manual()).catch((error) => {
  console.error(error.message); // The whole error may hold request headers.
  process.exit(1);
});
