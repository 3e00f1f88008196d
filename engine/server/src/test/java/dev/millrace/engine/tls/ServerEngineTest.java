package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.testing.Certificates;
import io.netty.handler.ssl.util.LazyX509Certificate;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import io.netty.util.ReferenceCountUtil;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the same tests against the BoringSSL and JDK server engines, using the JDK client without
 * sockets.
 */
@Tag("slow")
class ServerEngineTest {
  private static final String AES128 = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
  private static final String AES256 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
  private static final String CHACHA = "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256";
  private static final Base64Flaw REACHABLE_FLAW =
      new Base64Flaw(Runtime.Version.parse("25.0.3"), true, true);

  enum Variant {
    BORINGSSL_12("boringssl", "boringssl", "TLSv1.2"),
    BORINGSSL_13("boringssl", "boringssl", "TLSv1.3"),
    JAVA_12("java", "java", "TLSv1.2"),
    JAVA_13("java", "java", "TLSv1.3");

    final String setting;
    final String engine;
    final String protocol;

    Variant(String setting, String engine, String protocol) {
      this.setting = setting;
      this.engine = engine;
      this.protocol = protocol;
    }
  }

  @TempDir Path directory;
  private final List<Tls> opened = new ArrayList<>();
  private Certificates certificates;
  private X509Bundle client;
  private long nanos;

  @BeforeEach
  void issue() throws Exception {
    certificates = new Certificates(directory);
    certificates.write("server", certificates.issue("server", 10));
    client = certificates.issue("client", 10);
  }

  @AfterEach
  void close() {
    opened.forEach(Tls::close);
  }

  private Tls read(String... namesAndValues) throws Exception {
    Config config = new Config();
    config.set(List.of("tls-port", "6380", "tls-ca-cert-file", "authority.pem"), true);
    config.set(List.of("tls-cert-file", "server.pem", "tls-key-file", "server.key"), true);
    config.set(List.of("tls-engine", "boringssl"), true);
    config.set(List.of(namesAndValues), true);
    opened.add(new Tls(config.tls, directory, () -> nanos));
    return opened.getLast();
  }

  private Tls read(Variant variant, String... namesAndValues) throws Exception {
    List<String> all = new ArrayList<>(List.of(namesAndValues));
    all.addAll(List.of("tls-engine", variant.setting, "tls-protocols", variant.protocol));
    Tls tls = read(all.toArray(String[]::new));
    assertThat(tls.engineName()).as(tls.engineReason()).isEqualTo(variant.engine);
    return tls;
  }

  private SSLContext clientContext(@Nullable X509Bundle certificate) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        certificate == null ? null : certificate.toKeyManagerFactory().getKeyManagers(),
        client.toTrustManagerFactory().getTrustManagers(),
        null);
    return context;
  }

  private static SSLEngine engineOf(SSLContext clientContext) {
    // Pass a host name, because the JDK client resumes no sessions without one.
    return clientContext.createSSLEngine("server", 6380);
  }

  /** Does a handshake and sends a byte each way; returns the client's session. */
  private static SSLSession ping(Tls tls, SSLEngine client) throws SSLException {
    try (Conversation connection = new Conversation(client, tls.serverEngine())) {
      ping(connection);
      return client.getSession();
    }
  }

  private static void ping(Conversation connection) throws SSLException {
    connection.settle();
    connection.client.send(new byte[] {1});
    connection.server.send(new byte[] {2});
    connection.settle();
    assertThat(connection.server.received.toByteArray()).endsWith(1);
    assertThat(connection.client.received.toByteArray()).endsWith(2);
  }

  private void assertRefused(Tls tls, SSLEngine client) {
    assertThatThrownBy(() -> ping(tls, client)).isInstanceOf(SSLException.class);
  }

  @ParameterizedTest
  @EnumSource
  void shouldExchangeDataAfterTheHandshake(Variant variant) throws Exception {
    byte[] bytes = new byte[200_000];
    new SplittableRandom(1).nextBytes(bytes);
    try (Conversation connection =
        new Conversation(engineOf(clientContext(client)), read(variant).serverEngine())) {
      connection.settle();
      assertThat(connection.server.tasks).isPositive();
      assertThat(connection.client.engine.getSession().getProtocol()).isEqualTo(variant.protocol);

      connection.client.send(bytes);
      connection.server.send(bytes);
      connection.settle();
      assertThat(connection.server.received.toByteArray()).isEqualTo(bytes);
      assertThat(connection.client.received.toByteArray()).isEqualTo(bytes);

      connection.server.engine.closeOutbound();
      connection.settle();
      assertThat(connection.client.engine.isInboundDone()).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldCheckClientCertificatesAsConfigured(Variant variant) throws Exception {
    X509Bundle expired = certificates.issue("client", -1);
    X509Bundle foreign = new Certificates(directory.resolve("others")).issue("client", 10);
    Tls required = read(variant);
    assertRefused(required, engineOf(clientContext(null)));
    assertRefused(required, engineOf(clientContext(expired)));
    assertRefused(required, engineOf(clientContext(foreign)));

    Tls optional = read(variant, "tls-auth-clients", "optional");
    assertThat(ping(optional, engineOf(clientContext(null))).getLocalCertificates()).isNull();
    assertThat(ping(optional, engineOf(clientContext(client))).getLocalCertificates()).isNotEmpty();
    assertRefused(optional, engineOf(clientContext(foreign)));

    Tls off = read(variant, "tls-auth-clients", "no", "tls-ca-cert-file", "");
    assertThat(ping(off, engineOf(clientContext(foreign))).getLocalCertificates()).isNull();
  }

  @ParameterizedTest
  @EnumSource
  void shouldRefuseACertificateThatAPeerSendsAsPem(Variant variant) throws Exception {
    try (CertificateGuard guard = new CertificateGuard()) {
      guard.enable(REACHABLE_FLAW);
      Tls tls = read(variant);
      X509Certificate authority = client.getCertificatePathWithRoot()[1];

      ping(tls, clientWithIssuer(authority.getEncoded()));
      assertRefused(tls, clientWithIssuer(Files.readAllBytes(certificates.caFile())));
    }
  }

  /** A client that sends these bytes as the second certificate of its chain. */
  private SSLEngine clientWithIssuer(byte[] issuer) throws Exception {
    Identity identity =
        new Identity(
            List.of(client.getCertificate(), new LazyX509Certificate(issuer)),
            client.getKeyPair().getPrivate());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {new IdentityPresenter(() -> identity)},
        client.toTrustManagerFactory().getTrustManagers(),
        null);
    return engineOf(context);
  }

  @Test
  void otherCodeInTheJvmShouldStillReadPemCertificates() throws Exception {
    try (CertificateGuard guard = new CertificateGuard();
        InputStream pem = Files.newInputStream(certificates.caFile())) {
      guard.enable(REACHABLE_FLAW);
      assertThat(CertificateFactory.getInstance("X.509").generateCertificate(pem))
          .isEqualTo(client.getCertificatePathWithRoot()[1]);
    }
  }

  private static CertificateBuilder authority(String name) {
    return new CertificateBuilder().subject("CN=" + name).setIsCertificateAuthority(true);
  }

  private void trust(X509Bundle... authorities) throws Exception {
    for (X509Bundle authority : authorities) {
      // Encode only this certificate. The PEM bundle of an intermediate CA would also contain the
      // root CA.
      String encoded =
          Base64.getMimeEncoder().encodeToString(authority.getCertificate().getEncoded());
      Files.writeString(
          certificates.caFile(),
          "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n",
          StandardOpenOption.APPEND);
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldRejectClientCertificatesFromAnExpiredCa(Variant variant) throws Exception {
    X509Bundle expired =
        authority("old")
            .notBefore(Instant.EPOCH)
            .notAfter(Instant.EPOCH.plusSeconds(1))
            .buildSelfSigned();
    trust(expired);
    Tls tls = read(variant);

    ping(tls, engineOf(clientContext(client)));
    assertRefused(tls, engineOf(clientContext(expired)));
    assertRefused(
        tls,
        engineOf(clientContext(new CertificateBuilder().subject("CN=c").buildIssuedBy(expired))));
  }

  @ParameterizedTest
  @EnumSource
  void shouldCompleteTheCertificateChainFromTheCaFile(Variant variant) throws Exception {
    X509Bundle root = authority("root").buildSelfSigned();
    X509Bundle middle = authority("middle").buildIssuedBy(root);
    X509Bundle server = new CertificateBuilder().subject("CN=server").buildIssuedBy(middle);
    certificates.write("server", server);
    Files.writeString(
        certificates.certificateFile("server"),
        server.getCertificatePEM().split("(?<=END CERTIFICATE-----)", 2)[0]);
    trust(middle, root);
    client = root;

    assertThat(ping(read(variant), engineOf(clientContext(root))).getPeerCertificates())
        .containsExactly(server.getCertificate(), middle.getCertificate(), root.getCertificate());
  }

  @ParameterizedTest
  @EnumSource
  void shouldAcceptEveryServerNameThatRedisAccepts(Variant variant) throws Exception {
    Tls tls = read(variant);
    for (String name :
        List.of("my_host", "host.", "::1", "host:6379", "-a", "a..b", "größe", "x".repeat(255))) {
      SSLEngine engine = clientContext(client).createSSLEngine();
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setServerNames(
          List.of(new SNIServerName(0, name.getBytes(StandardCharsets.UTF_8)) {}));
      engine.setSSLParameters(parameters);
      ping(tls, engine);
    }
  }

  @Test
  void shouldSendDistinctSniForHostsSharingAnAddress() throws Exception {
    Tls tls = read("tls-protocols", "TLSv1.2");
    byte[] loopback = InetAddress.getLoopbackAddress().getAddress();
    try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      for (String name : List.of("a.test", "b.test")) {
        try (Socket out =
                new Socket(InetAddress.getByAddress(name, loopback), proxy.getLocalPort());
            Socket in = proxy.accept()) {
          FutureTask<Socket> accepted = new FutureTask<>(() -> tls.accept(in));
          Thread.ofPlatform().daemon().start(accepted);
          ExtendedSSLSession session =
              (ExtendedSSLSession) ((SSLSocket) tls.over(out)).getSession();
          assertThat(accepted.get()).isNotNull();
          assertThat(session.getRequestedServerNames()).containsExactly(new SNIHostName(name));
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldRejectDisabledTlsVersionsAndPlaintext(Variant variant) throws Exception {
    Tls tls = read(variant);
    SSLEngine other = engineOf(clientContext(client));
    other.setEnabledProtocols(
        new String[] {variant.protocol.equals("TLSv1.2") ? "TLSv1.3" : "TLSv1.2"});
    assertRefused(tls, other);

    try (Conversation connection =
        new Conversation(engineOf(clientContext(client)), tls.serverEngine())) {
      ByteBuffer plain = ByteBuffer.wrap("PING\r\nPING\r\n".getBytes(StandardCharsets.US_ASCII));
      assertThatThrownBy(() -> connection.server.engine.unwrap(plain, ByteBuffer.allocate(20_000)))
          .isInstanceOf(SSLException.class);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"BORINGSSL_12", "JAVA_12"})
  void shouldChooseOnlyConfiguredCiphersInTheConfiguredOrder(Variant variant) throws Exception {
    String ciphers = "ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES128-GCM-SHA256";
    Tls byClient = read(variant, "tls-ciphers", ciphers);
    Tls byServer = read(variant, "tls-ciphers", ciphers, "tls-prefer-server-ciphers", "yes");

    assertThat(ping(byClient, offering(CHACHA, AES128, AES256)).getCipherSuite()).isEqualTo(AES128);
    assertThat(ping(byServer, offering(CHACHA, AES128, AES256)).getCipherSuite()).isEqualTo(AES256);
    assertRefused(byClient, offering(CHACHA));
  }

  private SSLEngine offering(String... ciphers) throws Exception {
    SSLEngine engine = engineOf(clientContext(client));
    engine.setEnabledCipherSuites(ciphers);
    return engine;
  }

  /**
   * Connects and returns whether the TLS session was resumed. We can tell because the server sends
   * no certificate when it resumes a session.
   */
  private static boolean resumes(Tls tls, CountingClient client) throws SSLException {
    int before = client.certificatesChecked;
    ping(tls, engineOf(client.context));
    return client.certificatesChecked == before;
  }

  @ParameterizedTest
  @EnumSource
  void shouldResumeSessionsUntilTlsIsReloaded(Variant variant) throws Exception {
    Tls tls = read(variant);
    CountingClient counting = new CountingClient(client);
    assertThat(resumes(tls, counting)).isFalse();
    assertThat(resumes(tls, counting)).isTrue();
    assertThat(resumes(read(variant), counting)).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"BORINGSSL_12", "BORINGSSL_13"})
  void shouldNotResumeUncachedOrExpiredSessions(Variant variant) throws Exception {
    CountingClient counting = new CountingClient(client);
    Tls uncached = read(variant, "tls-session-caching", "no");
    assertThat(resumes(uncached, counting)).isFalse();
    assertThat(resumes(uncached, counting)).isFalse();

    Tls tls = read(variant, "tls-session-cache-timeout", "1000");
    assertThat(resumes(tls, counting)).isFalse();
    nanos += TimeUnit.SECONDS.toNanos(999);
    assertThat(resumes(tls, counting)).isTrue();
    nanos += TimeUnit.SECONDS.toNanos(1000);
    assertThat(resumes(tls, counting)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "tls-engine, java, tls-engine is java",
    "tls-port, 0, tls-port is 0",
    "tls-ciphersuites, TLS_AES_256_GCM_SHA384, cannot restrict tls-ciphersuites",
    "tls-prefer-server-ciphers, yes, cannot apply tls-prefer-server-ciphers",
    "tls-ciphers, AESGCM:ECDHE-RSA-AES128-SHA256, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256"
  })
  void shouldFallBackToTheJdkEngineWhenBoringSslCannotBeUsed(
      String name, String value, String reason) throws Exception {
    Tls tls = read(name, value);
    assertThat(tls.engineName()).isEqualTo("java");
    assertThat(tls.engineReason()).contains(reason);
    assertThat(ping(tls, engineOf(clientContext(client))).getProtocol()).isEqualTo("TLSv1.3");
  }

  @Test
  void ciphersForAnotherKeyTypeShouldRuleOutBoringSslOnlyWithoutTls13() throws Exception {
    Tls both = read("tls-ciphers", "ECDHE-RSA-AES128-GCM-SHA256");
    assertThat(both.engineName()).isEqualTo("boringssl");
    assertThat(ping(both, engineOf(clientContext(client))).getProtocol()).isEqualTo("TLSv1.3");

    Tls older = read("tls-ciphers", "ECDHE-RSA-AES128-GCM-SHA256", "tls-protocols", "TLSv1.2");
    assertThat(older.engineName()).isEqualTo("java");
    assertThat(older.engineReason()).contains("BoringSSL rejects this configuration");
  }

  @ParameterizedTest
  @CsvSource({"rsa2048, boringssl", "ecp384, boringssl", "ed25519, java"})
  void shouldServeEachKeyTypeWithAnEngineThatSupportsIt(Algorithm algorithm, String engine)
      throws Exception {
    client =
        new CertificateBuilder()
            .subject("CN=both")
            .setIsCertificateAuthority(true)
            .algorithm(algorithm)
            .buildSelfSigned();
    certificates.write("both", client);
    Tls tls =
        read(
            "tls-cert-file",
            "both.pem",
            "tls-key-file",
            "both.key",
            "tls-ca-cert-file",
            "both.pem");
    assertThat(tls.engineName()).isEqualTo(engine);
    assertThat(ping(tls, engineOf(clientContext(client))).getLocalCertificates()).isNotEmpty();
    assertThat(read("tls-ca-cert-file", "both.pem").engineName()).isEqualTo(engine);
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void shouldFreeAReplacedContextWhenItsLastConnectionCloses(String protocol) throws Exception {
    Tls tls = read("tls-protocols", protocol);
    BoringSsl boringSsl = Objects.requireNonNull(tls.boringSsl());
    assertRefused(tls, engineOf(clientContext(null)));
    assertThat(boringSsl.references()).isOne();

    try (Conversation connection =
        new Conversation(engineOf(clientContext(client)), tls.serverEngine())) {
      tls.close();
      ping(connection);
      assertThat(boringSsl.references()).isOne();
    }
    assertThat(boringSsl.references()).isZero();
    assertThat(ping(tls, engineOf(clientContext(client))).getProtocol()).isEqualTo(protocol);
  }

  private static boolean usesBoringSslForBursts(Tls tls) {
    // Use release() to tell the engines apart. It returns true only for a BoringSSL engine, because
    // a JDK engine has no native memory to release.
    return ReferenceCountUtil.release(tls.stormEngine());
  }

  @Test
  void reconnectStormsShouldUseBoringSslIfItSupportsAllClientKeyTypes() throws Exception {
    X509Bundle authority = authority("second").buildSelfSigned();
    trust(authority);
    Tls auto = read("tls-engine", "auto");
    Tls java = read("tls-engine", "java");
    for (int i = 0; i < StormEngine.CLIENTS_MIN; i++) {
      assertThat(usesBoringSslForBursts(auto)).isFalse();
      ping(auto, engineOf(clientContext(client)));
      ping(java, engineOf(clientContext(client)));
    }
    assertThat(usesBoringSslForBursts(auto)).isTrue();
    assertThat(usesBoringSslForBursts(java)).isFalse();

    CertificateBuilder edwards = new CertificateBuilder().algorithm(Algorithm.ed25519);
    ping(auto, engineOf(clientContext(edwards.subject("CN=client").buildIssuedBy(authority))));
    assertThat(usesBoringSslForBursts(auto)).isFalse();
  }

  @Test
  void shouldDefaultToBoringSslOnlyWithoutClientAuthentication() throws Exception {
    assertThat(read("tls-engine", "auto", "tls-auth-clients", "no").engineName())
        .isEqualTo("boringssl");

    X509Bundle authority =
        new CertificateBuilder()
            .subject("CN=authority")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    certificates.write("both", authority);
    client =
        new CertificateBuilder()
            .subject("CN=client")
            .algorithm(Algorithm.ed25519)
            .buildIssuedBy(authority);
    Tls tls =
        read(
            "tls-engine",
            "auto",
            "tls-cert-file",
            "both.pem",
            "tls-key-file",
            "both.key",
            "tls-ca-cert-file",
            "both.pem");
    assertThat(ping(tls, engineOf(clientContext(client))).getLocalCertificates()).isNotEmpty();
    assertThat(tls.engineReason()).contains("set tls-engine boringssl");
  }

  @Test
  void aConnectionThatAsksForItShouldCheckTheServersName() throws Exception {
    Tls tls = read("tls-engine", "java", "tls-auth-clients", "no");

    connectByName(tls, "server");
    assertThatThrownBy(() -> connectByName(tls, "other")).hasMessageContaining("matching other");
  }

  private static void connectByName(Tls tls, String host) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {Tls.material(() -> tls).trust()}, null);
    SSLEngine engine = context.createSSLEngine(host, 6380);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    try (Conversation conversation = new Conversation(engine, tls.serverEngine())) {
      conversation.settle();
    }
  }
}
