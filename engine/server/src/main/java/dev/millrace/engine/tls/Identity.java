package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A certificate with its chain and its key. It is presented to every peer, whichever authorities
 * the peer names.
 *
 * <p>Immutable; any thread.
 */
final class Identity extends X509ExtendedKeyManager {
  private static final String NAME = "millrace";

  private final X509Certificate[] chain;
  private final PrivateKey key;

  private Identity(X509Certificate[] chain, PrivateKey key) {
    this.chain = chain;
    this.key = key;
  }

  /** Reads both files, and makes sure that they belong together. */
  static Identity read(Path certificate, Path keyFile, String password) throws ConfigException {
    List<X509Certificate> chain = CertificateFiles.read(certificate);
    PrivateKey key = PrivateKeyFile.read(keyFile, password);
    if (!belongTogether(chain.getFirst(), key)) {
      throw new ConfigException(
          "the private key in " + keyFile + " does not match the certificate in " + certificate);
    }
    return new Identity(chain.toArray(new X509Certificate[0]), key);
  }

  private static boolean belongTogether(X509Certificate certificate, PrivateKey key) {
    if (key instanceof RSAKey secret) {
      return certificate.getPublicKey() instanceof RSAKey shown
          && shown.getModulus().equals(secret.getModulus());
    }
    String algorithm = key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm();
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(certificate.getSignature());
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(certificate.getSignature());
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  List<X509Certificate> chain() {
    return List.of(chain);
  }

  private @Nullable String nameFor(String keyType) {
    return keyType.equals(key.getAlgorithm()) ? NAME : null;
  }

  private @Nullable String nameFor(String[] keyTypes) {
    return List.of(keyTypes).contains(key.getAlgorithm()) ? NAME : null;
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
    return chain.clone();
  }

  @Override
  public PrivateKey getPrivateKey(String name) {
    return key;
  }
}
