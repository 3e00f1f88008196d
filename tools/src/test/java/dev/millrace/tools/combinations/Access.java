package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * The host names, certificates, users and passwords that a test deployment's processes use to
 * connect to each other.
 */
final class Access {
  /**
   * The ACL users. With {@link Feature#ACL_USERS}, each has exactly the permissions that the manual
   * lists.
   */
  enum User {
    ADMIN("~* &* +@all"),
    APP("~* +@all -@admin -@dangerous"),
    REPLICA(
        "+ping +psync +replconf +info +millrace|history"
            + " +cluster|myid +cluster|migration +cluster|failover"),
    SENTINEL(
        "&* +multi +exec +ping +info +role +subscribe +publish +slaveof +replicaof +failover"
            + " +config|rewrite +client|setname +client|kill +script|kill +millrace|history +millrace|guard"),
    BACKUP("+psync +replconf +info +ping +time +millrace|times +millrace|history +cluster|nodes"),
    CONSUMER("%R~changes +xread +cluster|myshardid");

    private final String rules;

    User(String rules) {
      this.rules = rules;
    }

    /**
     * Returns the ACL rules that this user has on a voter. We cannot reuse the rules for data
     * nodes, because a voter has fewer commands and rejects rules for unknown ones.
     */
    private String rulesAtVoters() {
      return switch (this) {
        case ADMIN -> rules;
        case REPLICA -> "+voter";
        case APP, SENTINEL, BACKUP, CONSUMER -> "+info +sentinel";
      };
    }
  }

  private final Plan plan;
  private final Path directory;
  private final X509Bundle ca;
  private volatile X509Bundle certificate;
  private volatile SSLContext tls;
  private volatile String password = "first-password";

  Access(Plan plan, Path directory) throws Exception {
    this.plan = plan;
    this.directory = directory;
    ca =
        new CertificateBuilder()
            .subject("CN=authority")
            .setIsCertificateAuthority(true)
            .ecp256()
            .buildSelfSigned();
    Files.writeString(directory.resolve("ca.crt"), ca.getRootCertificatePEM());
    certificate = issue();
    tls = context();
  }

  /** Issues a new certificate, and overwrites the certificate and key files. */
  void renewCertificate() throws Exception {
    certificate = issue();
    tls = context();
  }

  private X509Bundle issue() throws Exception {
    CertificateBuilder builder =
        new CertificateBuilder().subject("CN=millrace").addSanIpAddress("127.0.0.1").ecp256();
    Jvm.HOST_NAMES.forEach(builder::addSanDnsName);
    X509Bundle issued = builder.buildIssuedBy(ca);
    Files.writeString(directory.resolve("tls.key"), issued.getPrivateKeyPEM());
    Files.writeString(directory.resolve("tls.crt"), issued.getCertificatePEM());
    return issued;
  }

  private SSLContext context() throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        certificate.toKeyManagerFactory().getKeyManagers(),
        ca.toTrustManagerFactory().getTrustManagers(),
        null);
    return context;
  }

  void assertServesCurrentCertificate(int port) throws Exception {
    // Use a new SSLContext, so that no session is resumed.
    try (SSLSocket socket =
        (SSLSocket)
            context().getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
      assertThat(socket.getSession().getPeerCertificates()[0])
          .isEqualTo(certificate.getCertificate());
    }
  }

  String host(int number) {
    return plan.has(Feature.HOST_NAMES) ? Jvm.HOST_NAMES.get(number) : "127.0.0.1";
  }

  String password() {
    return password;
  }

  void usePassword(String changed) {
    password = changed;
  }

  String name(User user) {
    return plan.has(Feature.ACL_USERS) ? user.name().toLowerCase(Locale.ROOT) : "default";
  }

  /** The port and TLS directives for any kind of server. */
  List<String> portDirectives(int port) {
    if (!plan.has(Feature.TLS)) {
      return List.of("port " + port);
    }
    return List.of(
        "port 0",
        "tls-port " + port,
        "tls-replication yes",
        "tls-cluster " + (plan.kind().isCluster() ? "yes" : "no"),
        "tls-auto-reload-interval 1",
        "tls-cert-file " + directory.resolve("tls.crt"),
        "tls-key-file " + directory.resolve("tls.key"),
        "tls-ca-cert-file " + directory.resolve("ca.crt"));
  }

  /**
   * Returns the authentication directives of a node or voter: its users, and its credentials for
   * connecting to peers.
   */
  List<String> authDirectives(Server.Role role) {
    List<String> lines = new ArrayList<>(List.of("masterauth " + password));
    if (!plan.has(Feature.ACL_USERS)) {
      lines.add("requirepass " + password);
      return lines;
    }
    lines.addAll(List.of("masteruser " + name(User.REPLICA), "user default off"));
    for (User user : User.values()) {
      String rules = role == Server.Role.VOTER ? user.rulesAtVoters() : user.rules;
      lines.add("user " + name(user) + " on >" + password + " " + rules);
    }
    return lines;
  }

  /** Returns the authentication and TLS options for {@code millrace backup}. */
  List<String> backupOptions() {
    List<String> options = new ArrayList<>(List.of("--password", password));
    if (plan.has(Feature.ACL_USERS)) {
      options.addAll(List.of("--user", name(User.BACKUP)));
    }
    if (plan.has(Feature.TLS)) {
      options.addAll(
          List.of(
              "--tls",
              "--cacert",
              directory + "/ca.crt",
              "--cert",
              directory + "/tls.crt",
              "--cert-key",
              directory + "/tls.key"));
    }
    return options;
  }

  /** Opens an unauthenticated connection. */
  RespClient connect(int port) throws IOException {
    return plan.has(Feature.TLS)
        ? RespClient.over(
            tls.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port))
        : RespClient.connect(port);
  }
}
