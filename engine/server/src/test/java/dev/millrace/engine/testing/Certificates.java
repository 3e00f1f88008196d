package dev.millrace.engine.testing;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * A per-test certificate authority (CA). Provides certificate files for servers and stock clients,
 * and TLS sockets for the test itself.
 */
public final class Certificates {
  private final Path directory;
  private final X509Bundle ca;

  /** Creates a CA that writes its files to {@code directory}. */
  public Certificates(Path directory) throws Exception {
    this.directory = directory;
    this.ca =
        new CertificateBuilder()
            .subject("CN=authority")
            .setIsCertificateAuthority(true)
            .ecp256()
            .buildSelfSigned();
    Files.createDirectories(directory);
    Files.writeString(caFile(), ca.getRootCertificatePEM());
  }

  /**
   * Issues a certificate that expires in {@code days}; a negative value gives an expired
   * certificate.
   */
  public X509Bundle issue(String name, int days) throws Exception {
    Instant now = Instant.now();
    return new CertificateBuilder()
        .subject("CN=" + name)
        .notBefore(now.minus(100, ChronoUnit.DAYS))
        .notAfter(now.plus(days, ChronoUnit.DAYS))
        .ecp256()
        .buildIssuedBy(ca);
  }

  /** Writes a certificate and its private key, overwriting existing files. */
  public void write(String name, X509Bundle issued) throws IOException {
    Files.writeString(certificateFile(name), issued.getCertificatePEM());
    Files.writeString(keyFile(name), issued.getPrivateKeyPEM());
  }

  /** The CA certificate file. */
  public Path caFile() {
    return directory.resolve("authority.pem");
  }

  /** The certificate file created by {@link #write}. */
  public Path certificateFile(String name) {
    return directory.resolve(name + ".pem");
  }

  /** The private key file created by {@link #write}. */
  public Path keyFile(String name) {
    return directory.resolve(name + ".key");
  }

  /**
   * Returns the arguments that make Millrace or Redis serve TLS on {@code port} with a certificate
   * from this CA.
   */
  public String[] serverArguments(int port, String... more) throws Exception {
    write("server", issue("server", 10));
    List<String> all = new ArrayList<>(List.of("--tls-port", Integer.toString(port)));
    all.addAll(List.of("--tls-cert-file", certificateFile("server").toString()));
    all.addAll(List.of("--tls-key-file", keyFile("server").toString()));
    all.addAll(List.of("--tls-ca-cert-file", caFile().toString()));
    all.addAll(Arrays.asList(more));
    return all.toArray(String[]::new);
  }

  /**
   * Opens a TLS connection to a local server whose certificate this CA issued.
   *
   * @param clientCertificate the client certificate, or null for none
   */
  public SSLSocket connect(int port, @Nullable X509Bundle clientCertificate) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    KeyManager[] keys =
        clientCertificate == null ? null : clientCertificate.toKeyManagerFactory().getKeyManagers();
    context.init(keys, ca.toTrustManagerFactory().getTrustManagers(), null);
    SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(20_000);
    socket.startHandshake();
    return socket;
  }
}
