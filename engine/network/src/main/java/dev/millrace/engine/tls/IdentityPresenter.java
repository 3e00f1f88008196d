package dev.millrace.engine.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A key manager that presents the same {@link Identity} to every peer, ignoring the peer's list of
 * accepted CAs. Any thread.
 */
final class IdentityPresenter extends X509ExtendedKeyManager {
  private static final String NAME = "millrace";

  private final Supplier<Identity> identity;

  IdentityPresenter(Supplier<Identity> identity) {
    this.identity = identity;
  }

  private @Nullable String nameFor(String keyType) {
    return keyType.equals(identity.get().key().getAlgorithm()) ? NAME : null;
  }

  private @Nullable String nameFor(String[] keyTypes) {
    return List.of(keyTypes).contains(identity.get().key().getAlgorithm()) ? NAME : null;
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    return nameFor(keyType);
  }

  @Override
  public @Nullable String chooseServerAlias(
      String keyType, Principal @Nullable [] issuers, Socket socket) {
    return nameFor(keyType);
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
    return nameFor(keyTypes);
  }

  @Override
  public @Nullable String chooseClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, Socket socket) {
    return nameFor(keyTypes);
  }

  @Override
  public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
    return new String[] {NAME};
  }

  @Override
  public String[] getServerAliases(String keyType, Principal @Nullable [] issuers) {
    return new String[] {NAME};
  }

  @Override
  public X509Certificate[] getCertificateChain(String name) {
    return identity.get().chain().toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String name) {
    return identity.get().key();
  }
}
