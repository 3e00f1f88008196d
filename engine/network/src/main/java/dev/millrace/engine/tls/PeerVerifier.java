package dev.millrace.engine.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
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
    authorities
        .get()
        .verify(chain, Purpose.CLIENT, (java, path) -> java.checkClientTrusted(path, type));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    authorities
        .get()
        .verify(chain, Purpose.CLIENT, (java, path) -> java.checkClientTrusted(path, type, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    authorities
        .get()
        .verify(chain, Purpose.CLIENT, (java, path) -> java.checkClientTrusted(path, type, engine));
    admitted.accept(chain[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    authorities
        .get()
        .verify(chain, Purpose.SERVER, (java, path) -> java.checkServerTrusted(path, type));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    authorities
        .get()
        .verify(chain, Purpose.SERVER, (java, path) -> java.checkServerTrusted(path, type, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    authorities
        .get()
        .verify(chain, Purpose.SERVER, (java, path) -> java.checkServerTrusted(path, type, engine));
  }
}
