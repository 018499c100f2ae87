import static java.time.Duration.ofSeconds;

import java.net.URI;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.core.io.FileSystemResource;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.vault.authentication.*;
import org.springframework.vault.authentication.AppRoleAuthenticationOptions.*;
import org.springframework.vault.authentication.LifecycleAwareSessionManagerSupport.FixedTimeoutRefreshTrigger;
import org.springframework.vault.client.*;
import org.springframework.vault.core.VaultTemplate;
import org.springframework.vault.core.lease.SecretLeaseContainer;
import org.springframework.vault.support.*;

/** Holds database credentials with Spring Vault. */
public class App {
  public static void main(String[] args) throws Exception {
    boolean mended = List.of(args).contains("--mended");
    var endpoint = VaultEndpoint.from(URI.create(System.getenv("VAULT_ADDR")));
    var ca = SslConfiguration.KeyStoreConfiguration.of(new FileSystemResource(System.getenv("VAULT_CACERT")), null, "PEM");
    var timeouts = mended ? new ClientOptions(ofSeconds(3), ofSeconds(3)) : new ClientOptions();
    var http = ClientHttpRequestFactoryFactory.create(timeouts, SslConfiguration.unconfigured().withTrustStore(ca));
    var client = VaultClient.builder().endpoint(endpoint).requestFactory(http).build();
    var login = new AppRoleAuthentication(AppRoleAuthenticationOptions.builder()
        .roleId(RoleId.provided(System.getenv("VAULT_ROLE_ID")))
        .secretId(SecretId.provided(System.getenv("VAULT_SECRET_ID"))).build(), client);
    var scheduler = new ThreadPoolTaskScheduler();
    scheduler.setDaemon(true);
    scheduler.initialize();
    // Mended: renew with 14 s left, and replace a token that is granted 15 s or less.
    var session = mended
        ? new LifecycleAwareSessionManager(login, scheduler, client, new FixedTimeoutRefreshTrigger(ofSeconds(14), ofSeconds(15)))
        : new LifecycleAwareSessionManager(login, scheduler, client);
    var leases = new SecretLeaseContainer(new VaultTemplate(client, session), scheduler);
    leases.addLeaseListener(event -> System.out.println(event.getClass().getSimpleName()));
    leases.requestRotatingSecret("database/creds/workflow-readonly");
    leases.afterPropertiesSet();
    if (mended) mended(session, leases);
    else manual(session, leases);
  }

  /** The wiring of AbstractVaultConfiguration, with every default. */
  static void manual(LifecycleAwareSessionManager session, SecretLeaseContainer leases) throws Exception {
    session.addAuthenticationListener(leases.getAuthenticationListener());
    session.addErrorListener(leases.getAuthenticationErrorListener());
    leases.start();
    Thread.currentThread().join();
  }

  /** The container never retries a failed read, so restart it after an error or a new login. */
  static void mended(LifecycleAwareSessionManager session, SecretLeaseContainer leases) throws Exception {
    var failed = new AtomicBoolean();
    leases.addErrorListener((_, _) -> failed.set(true));
    String owner = null;
    while (true) {
      try {
        String token = session.getSessionToken().getToken();
        if (failed.getAndSet(false) || !token.equals(owner)) {
          leases.stop();
          leases.start();
          owner = token;
        }
      } catch (RuntimeException error) {
        System.out.println("will retry: " + error.getClass().getSimpleName());
      }
      Thread.sleep(1500 + (long) (1500 * Math.random()));
    }
  }
}
