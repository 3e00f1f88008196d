package dev.millrace.engine.tls;

import java.security.Security;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server's claim on the {@link DerOnlyProvider}, which is in the JVM only while a server needs
 * it.
 *
 * <p>Threads: any.
 */
public final class CertificateGuard implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateGuard.class);
  private static final String NAME = "MillraceDerOnly";
  private static final Set<CertificateGuard> ENABLED = new HashSet<>();

  // Guarded by ENABLED.
  private static String installed = "";

  /** Installs the provider if the flaw can be reached. May be called repeatedly. */
  public void enable(Base64Flaw flaw) {
    synchronized (ENABLED) {
      if (flaw.canBeReached() && ENABLED.add(this) && ENABLED.size() == 1) {
        install();
        LOG.warn(
            "The Base64 decoder of Java {} allows remote code execution on this CPU"
                + " (CVE-2026-114938). The security provider {} keeps TLS certificates from it"
                + " until the last server stops, but the application's own decoding is not"
                + " protected. Start the JVM with -XX:-UseBASE64Intrinsics, or update Java to"
                + " 25.0.5.1 or 27.0.1.1.",
            flaw.java(),
            installed);
      }
    }
  }

  private static void install() {
    // A copy of Millrace in another class loader may have the name, and removes its own provider.
    installed = NAME;
    for (int i = 2; Security.insertProviderAt(new DerOnlyProvider(installed), 1) < 0; i++) {
      installed = NAME + i;
    }
  }

  @Override
  public void close() {
    synchronized (ENABLED) {
      if (ENABLED.remove(this) && ENABLED.isEmpty()) {
        Security.removeProvider(installed);
      }
    }
  }
}
