package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Client-side TLS for the command-line tools. A client certificate is optional.
 *
 * <p>Immutable; any thread.
 */
public final class ClientTls {
  private final SSLContext context;
  private final boolean publicAuthorities;

  /**
   * Reads the files.
   *
   * @param authorities the CA certificates to trust; null for those of the system
   * @param certificate the client certificate; null for none
   * @param key its private key; null if it is in the certificate's file
   */
  public ClientTls(@Nullable Path authorities, @Nullable Path certificate, @Nullable Path key)
      throws IOException {
    publicAuthorities = authorities == null;
    try {
      Authorities trusted =
          new Authorities(
              authorities == null ? List.of() : usable(authorities),
              SecurityLevel.LOWEST,
              InstantSource.system());
      KeyManager[] identities = {};
      if (certificate != null) {
        Identity own = Identity.read(certificate, key == null ? certificate : key, "", trusted);
        identities = new KeyManager[] {new IdentityPresenter(() -> own)};
      }
      context = SSLContext.getInstance("TLS");
      // Java's own trust manager knows which public CAs have been distrusted.
      TrustManager[] verifiers = {new PeerVerifier(() -> trusted)};
      context.init(identities, publicAuthorities ? null : verifiers, null);
    } catch (ConfigException | GeneralSecurityException e) {
      throw new IOException("cannot set up TLS: " + e.getMessage(), e);
    }
  }

  private static List<CertificateFiles.Entry> usable(Path file) throws ConfigException {
    List<String> skipped = new ArrayList<>();
    List<CertificateFiles.Entry> usable = CertificateFiles.authorities(file, skipped::add);
    if (usable.isEmpty()) {
      throw new ConfigException(skipped.getFirst());
    }
    return usable;
  }

  /**
   * Performs the TLS handshake. If the system's public CAs are trusted, the host name is verified
   * too, because anyone can get a certificate from a public CA. With a private CA, any certificate
   * from that CA is accepted, as on a replication link.
   */
  public Socket wrap(Socket connected, String host) throws IOException {
    SSLSocket socket =
        (SSLSocket)
            context.getSocketFactory().createSocket(connected, host, connected.getPort(), false);
    ServerName.indicate(socket, host);
    if (publicAuthorities) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      socket.setSSLParameters(parameters);
    }
    try {
      socket.startHandshake();
    } catch (IOException e) {
      throw new IOException(
          "TLS handshake failed (check --cacert, and that the port uses TLS): " + e.getMessage(),
          e);
    }
    return socket;
  }
}
