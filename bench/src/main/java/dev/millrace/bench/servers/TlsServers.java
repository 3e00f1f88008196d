package dev.millrace.bench.servers;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Adds a TLS port to servers. The plaintext port is still used for setup and INFO. */
public final class TlsServers {
  private static final String PORT = "--tls-port";
  private static final String REPLICATION = "--tls-replication";

  private static final String OPENSSL =
      "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
          + " -subj /CN=localhost -keyout server.key -out server.crt";

  private TlsServers() {}

  /** Gives each server a TLS port and a shared certificate generated with {@code openssl}. */
  public static List<Contender> of(List<Contender> servers)
      throws IOException, InterruptedException {
    Path directory = ServerProcess.newDirectory("millrace-bench-tls-");
    Programs.output(new ProcessBuilder(Contender.words(OPENSSL)).directory(directory.toFile()));
    List<Contender> all = new ArrayList<>();
    for (Contender server : servers) {
      all.add(
          server
              .with(List.of(PORT, Integer.toString(ServerProcess.freePort())))
              .with(List.of("--tls-cert-file", directory.resolve("server.crt").toString()))
              .with(List.of("--tls-key-file", directory.resolve("server.key").toString()))
              .with(List.of("--tls-auth-clients", "no")));
    }
    return all;
  }

  /**
   * Gives the server a TLS port for its replicas. Both sides check each other's certificate, as
   * they do by default.
   */
  public static Contender forReplication(Contender server)
      throws IOException, InterruptedException {
    Contender secured = of(List.of(server)).getFirst();
    return secured
        .with(List.of("--tls-auth-clients", "yes", REPLICATION, "yes"))
        .with(List.of("--tls-ca-cert-file", value(secured, "--tls-cert-file")));
  }

  public static boolean replicatesByTls(Contender server) {
    return server.ownDirectives().contains(REPLICATION);
  }

  /** The same program and settings, but with a TLS port of its own if it needs one. */
  public static Contender replicaOf(Contender master) {
    return replicatesByTls(master)
        ? master.with(List.of(PORT, Integer.toString(ServerProcess.freePort())))
        : master;
  }

  /** Returns the TLS port that {@link #of} assigned to a server. */
  public static int port(Contender server) {
    return Integer.parseInt(value(server, PORT));
  }

  /** Makes sockets that trust the certificate that {@link #of} gave to a server. */
  public static SocketFactory sockets(Contender server) throws IOException {
    try (InputStream file = Files.newInputStream(Path.of(value(server, "--tls-cert-file")))) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      trusted.setCertificateEntry(
          "server", CertificateFactory.getInstance("X.509").generateCertificate(file));
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot trust the certificate of " + server.title(), e);
    }
  }

  private static String value(Contender server, String directive) {
    return server.ownDirectives().get(server.ownDirectives().lastIndexOf(directive) + 1);
  }
}
