package dev.millrace.packages.kubernetes;

import dev.millrace.engine.testing.NetworkNamespace;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** A certificate authority that manages a release's TLS Secret, as cert-manager does. */
final class Issuer {
  static final String SECRET = "tls";

  private final Cluster cluster;
  private final Path directory = NetworkNamespace.newDirectory();
  private final SSLContext context = SSLContext.getInstance("TLS");

  Issuer(Cluster cluster) throws Exception {
    this.cluster = cluster;
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    trusted.setCertificateEntry("ca", issue("ca", "-addext keyUsage=keyCertSign"));
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    context.init(null, trust.getTrustManagers(), null);
  }

  /** Issues a certificate, and writes NAME.crt and NAME.key. */
  private Certificate issue(String name, String options) throws Exception {
    String command =
        "openssl req -x509 -noenc -newkey rsa:2048 -subj /CN=%1$s -keyout %1$s.key -out %1$s.crt %2$s"
            .formatted(name, options);
    Program.run(directory, command.split(" ")).outputOfSuccess();
    try (InputStream pem = Files.newInputStream(directory.resolve(name + ".crt"))) {
      return CertificateFactory.getInstance("X.509").generateCertificate(pem);
    }
  }

  /**
   * Stores a new certificate and key in the Secret, with the DNS names that the manual requires.
   */
  Certificate renew() throws Exception {
    String names =
        "DNS:%1$s.%2$s,DNS:*.%1$s-node.%2$s,DNS:*.%1$s-voter.%2$s"
            .formatted(Release.NAME, Cluster.DOMAIN);
    Certificate issued =
        issue(
            "tls",
            "-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName="
                + names);
    Map<String, String> files = new HashMap<>();
    for (String file : List.of("tls.crt", "tls.key", "ca.crt")) {
      files.put(file, Files.readString(directory.resolve(file)));
    }
    cluster.putSecret(SECRET, files);
    return issued;
  }

  /** Opens a TLS connection with host name verification. */
  SSLSocket connect(String host, int port) throws IOException {
    SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(host, port);
    try {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      // The Raft port requires ALPN h2; the other ports ignore it.
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      socket.setSoTimeout(RespClient.TIMEOUT_MILLIS);
      socket.startHandshake();
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }
}
