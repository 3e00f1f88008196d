package dev.millrace.engine.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Lets a TLS engine verify its peers against {@link Authorities}. Any thread. */
final class PeerVerifier extends X509ExtendedTrustManager {
  private final Supplier<Authorities> authorities;
  private final Consumer<X509Certificate> admitted;

  PeerVerifier(Supplier<Authorities> authorities) {
    this(authorities, _ -> {});
  }

  /**
   * Creates a verifier with a callback.
   *
   * @param admitted called with the client's certificate whenever an {@link SSLEngine} has verified
   *     a client
   */
  PeerVerifier(Supplier<Authorities> authorities, Consumer<X509Certificate> admitted) {
    this.authorities = authorities;
    this.admitted = admitted;
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.get().all().toArray(X509Certificate[]::new);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    authorities.get().verify(chain, Purpose.CLIENT);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, type);
    admitted.accept(chain[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    authorities.get().verify(chain, Purpose.SERVER);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, type);
    hostNameChecker(chain[0]).checkServerTrusted(chain, type, socket);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, type);
    hostNameChecker(chain[0]).checkServerTrusted(chain, type, engine);
  }

  /**
   * Java's trust manager for one verified certificate. All that is left for it to check is the host
   * name, if the connection asks for that, as those between voters do.
   */
  private static X509ExtendedTrustManager hostNameChecker(X509Certificate verified)
      throws CertificateException {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setCertificateEntry("peer", verified);
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new CertificateException("cannot check the peer's host name", e);
    }
  }
}
