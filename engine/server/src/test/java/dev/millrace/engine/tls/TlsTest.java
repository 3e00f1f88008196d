package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.api.StatefulRedisConnection;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests TLS clients: authentication, certificate handling and memory use per connection. */
@Timeout(120)
@Tag("server")
class TlsTest {
  private static final int STALLED = 500;
  private static final long STALLED_BYTES_MAX = 64 * 1024;
  private static final int RECORD_BYTES = 16 * 1024;

  @TempDir Path directory;
  private Certificates certificates;
  private X509Bundle client;
  private int port;

  @BeforeEach
  void issue() throws Exception {
    certificates = new Certificates(directory.resolve("certificates"));
    client = certificates.issue("client", 10);
    port = ServerProcess.freePort();
    Files.createDirectories(directory.resolve("data"));
  }

  private InProcessServer serve(String... more) throws Exception {
    return InProcessServer.start(
        directory.resolve("data"), certificates.serverArguments(port, more));
  }

  private RespClient connect() throws Exception {
    return RespClient.over(certificates.connect(port, client));
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "epoll", "nio"})
  @Tag("long")
  void shouldServeRedisCliAndRedisBenchmark(String transport) throws Exception {
    try (InProcessServer server =
        serve("--port", "0", "--io-transport", transport, "--tls-engine", "boringssl")) {
      assertThat(server.port()).isEqualTo(port);
      certificates.write("client", client);
      String[] identity = {
        "--tls",
        "--cacert",
        certificates.caFile().toString(),
        "--cert",
        certificates.certificateFile("client").toString(),
        "--key",
        certificates.keyFile("client").toString()
      };
      assertThat(run("redis-cli", identity, "SET", "k", "over TLS").outputOfSuccess())
          .isEqualTo("OK\n");
      assertThat(run("redis-cli", identity, "CLIENT", "LIST").outputOfSuccess())
          .contains(" laddr=127.0.0.1:" + port + " ", " flags=N ");
      assertThat(run("redis-cli", identity, "INFO", "server").outputOfSuccess())
          .contains("tcp_port:" + port + "\r\n");
      assertThat(
              run("redis-benchmark", identity, "-q", "-n", "20000", "-P", "16", "-t", "set,get")
                  .outputOfSuccess())
          .contains("GET: ")
          .doesNotContain("rror");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "auto, boringssl, TLSv1.3",
    "auto, java, TLSv1.2",
    "epoll, boringssl, TLSv1.2",
    "nio, java, TLSv1.3"
  })
  void valuesOfEverySizeShouldRoundTripAcrossTlsKeyUpdates(
      String transport, String engine, String protocol) throws Exception {
    SplittableRandom random = new SplittableRandom(39);
    try (InProcessServer _ =
            serve(
                "--io-transport", transport, "--tls-engine", engine, "--tls-protocols", protocol);
        SSLSocket socket = certificates.connect(port, client);
        RespClient echo = RespClient.over(socket)) {
      for (int round = 0; round < 3; round++) {
        List<byte[]> values = new ArrayList<>();
        for (int bits = 1; bits <= 21; bits++) {
          byte[] value = new byte[random.nextInt(1 << bits)];
          random.nextBytes(value);
          values.add(value);
          echo.send("ECHO", value);
        }
        for (byte[] value : values) {
          assertThat(Arrays.equals((byte[]) echo.read(), value)).isTrue();
        }
        if (protocol.equals("TLSv1.3")) {
          socket.startHandshake();
        }
      }
      assertThat(echo.text("QUIT")).isEqualTo("OK");
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void shouldAcceptAnRsaPssKeyEncryptedWithScrypt() throws Exception {
    Path both =
        Path.of(Objects.requireNonNull(TlsTest.class.getResource("/keys/rsa-pss.pem")).toURI());
    String[] identity = {"--tls", "--cacert", both.toString()};
    try (InProcessServer _ =
        serve(
            "--tls-cert-file",
            both.toString(),
            "--tls-key-file",
            both.toString(),
            "--tls-key-file-pass",
            "secret",
            "--tls-auth-clients",
            "no")) {
      assertThat(run("redis-cli", identity, "PING").outputOfSuccess()).isEqualTo("PONG\n");
    }
  }

  @Test
  @Tag("long")
  void shouldServeLettuceWithThousandsOfCommandsInFlight() throws Exception {
    certificates.write("client", client);
    SslOptions identity =
        SslOptions.builder()
            .trustManager(certificates.caFile().toFile())
            .keyManager(
                certificates.certificateFile("client").toFile(),
                certificates.keyFile("client").toFile(),
                null)
            .build();
    RedisURI uri =
        RedisURI.builder()
            .withHost("127.0.0.1")
            .withPort(port)
            .withSsl(true)
            .withVerifyPeer(SslVerifyMode.CA)
            .build();
    RedisClient lettuce = RedisClient.create(uri);
    try (InProcessServer server = serve()) {
      lettuce.setOptions(ClientOptions.builder().sslOptions(identity).build());
      try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
        List<RedisFuture<Long>> replies = new ArrayList<>();
        for (int i = 0; i < 5000; i++) {
          replies.add(connection.async().incr("counter"));
        }
        assertThat(replies.getLast().get(20, TimeUnit.SECONDS)).isEqualTo(5000);
      }
      assertThat(server.client().text("GET", "counter")).isEqualTo("5000");
    } finally {
      lettuce.shutdown(0, 1, TimeUnit.SECONDS);
    }
  }

  private Program run(String program, String[] identity, String... more) {
    List<String> command = new ArrayList<>();
    command.add(Program.require(program).toString());
    command.addAll(List.of("-p", Integer.toString(port)));
    command.addAll(List.of(identity));
    command.addAll(List.of(more));
    return Program.run(directory, command.toArray(String[]::new));
  }

  @Test
  void l7_unreadRepliesShouldCountAsOutputBufferMemory() throws Exception {
    try (InProcessServer server = serve();
        RespClient reader = connect()) {
      byte[] value = new byte[10_000_000];
      for (int i = 0; i < value.length; i++) {
        value[i] = (byte) (i * 31 >> 7);
      }
      assertThat(reader.text("SET", "large", value)).isEqualTo("OK");
      reader.text("CLIENT", "SETNAME", "reader");
      reader.send("GET", "large");
      reader.send("GET", "large");
      await()
          .atMost(Duration.ofSeconds(10))
          .untilAsserted(
              () -> assertThat(pendingOutputBytes(server, "reader")).isGreaterThan(value.length));
      assertThat(reader.read()).isEqualTo(value);
      assertThat(reader.read()).isEqualTo(value);
      assertThat(reader.text("PING")).isEqualTo("PONG");
      await().untilAsserted(() -> assertThat(pendingOutputBytes(server, "reader")).isZero());

      reader.send("GET", "large");
      server.client().text("CLIENT", "KILL", "TYPE", "normal", "LADDR", "127.0.0.1:" + port);
      await()
          .atMost(Duration.ofSeconds(10))
          .until(() -> !server.client().text("CLIENT", "LIST").contains("name=reader"));
    }
  }

  private static long pendingOutputBytes(InProcessServer server, String name) {
    String list = server.client().text("CLIENT", "LIST");
    String line = list.lines().filter(l -> l.contains("name=" + name)).findFirst().orElseThrow();
    return Long.parseLong(line.replaceAll(".* omem=(\\d+) .*", "$1"));
  }

  @Test
  void shouldDetectDisconnectsAndEnforceMaxclients() throws Exception {
    try (InProcessServer server = serve()) {
      RespClient admin = server.client();
      try (RespClient blocked = connect()) {
        blocked.text("CLIENT", "SETNAME", "blocked");
        blocked.send("BLPOP", "nothing", "0");
        await().until(() -> server.infoNumber("clients", "blocked_clients") == 1);
      }
      await().until(() -> !admin.text("CLIENT", "LIST").contains("name=blocked"));

      admin.text("CONFIG", "SET", "maxclients", "1");
      assertThat(ping(client)).isEqualTo("-ERR ");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"boringssl", "java"})
  void shouldRequireAValidClientCertificateByDefault(String engine) throws Exception {
    X509Bundle expired = certificates.issue("client", -1);
    X509Bundle foreign = new Certificates(directory.resolve("others")).issue("client", 10);
    try (InProcessServer server = serve("--tls-engine", engine)) {
      assertThatThrownBy(() -> ping(null)).isInstanceOf(IOException.class);
      assertThatThrownBy(() -> ping(expired)).isInstanceOf(IOException.class);
      assertThatThrownBy(() -> ping(foreign)).isInstanceOf(IOException.class);
      assertThat(ping(client)).isEqualTo("+PONG");
      try (RespClient plain = RespClient.connect(port)) {
        plain.sendRaw("PING\r\nPING\r\n".getBytes(StandardCharsets.US_ASCII));
        assertThat(plain.isAtEnd() || plain.readBytes(1)[0] != '+').isTrue();
      }
      assertThat(server.infoNumber("clients", "connected_clients")).isEqualTo(1);

      server.client().text("CONFIG", "SET", "tls-auth-clients", "optional");
      assertThat(ping(null)).isEqualTo("+PONG");
      assertThatThrownBy(() -> ping(foreign)).isInstanceOf(IOException.class);
      server.client().text("CONFIG", "SET", "tls-auth-clients", "no");
      assertThat(ping(foreign)).isEqualTo("+PONG");
    }
  }

  /**
   * Connects with the given client certificate, sends PING and reads the reply. The read is needed
   * because a TLS 1.3 client learns of a rejection only when it first reads.
   */
  private String ping(@Nullable X509Bundle certificate) throws Exception {
    try (SSLSocket socket = certificates.connect(port, certificate)) {
      socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
      byte[] answer = socket.getInputStream().readNBytes(5);
      if (answer.length < 5) {
        throw new IOException("refused");
      }
      return new String(answer, StandardCharsets.US_ASCII);
    }
  }

  @Test
  void configSetShouldApplyRenewedCertificatesAndRejectInvalidOnes() throws Exception {
    try (InProcessServer server = serve();
        RespClient before = connect()) {
      String file = certificates.certificateFile("server").toString();
      String key = certificates.keyFile("server").toString();
      certificates.write("server", certificates.issue("renewed", 10));
      assertThat(serverCertificateName()).isEqualTo("CN=server");
      assertThat(server.client().text("CONFIG", "SET", "tls-cert-file", file)).isEqualTo("OK");
      assertThat(serverCertificateName()).isEqualTo("CN=renewed");

      Files.writeString(certificates.keyFile("server"), client.getPrivateKeyPEM());
      assertThat(server.client().wire("CONFIG", "SET", "tls-key-file", key))
          .isEqualTo(
              "-ERR CONFIG SET failed (possibly related to argument 'tls-key-file') - Unable"
                  + " to update TLS configuration: the private key in "
                  + key
                  + " does not match the certificate in "
                  + file
                  + "\r\n");
      certificates.write("server", certificates.issue("latest", 10));
      assertThat(server.client().wire("CONFIG", "SET", "tls-ca-cert-file", "/nowhere"))
          .endsWith(
              " - Unable to update TLS configuration: /nowhere: No such file or directory\r\n");
      assertThat(server.client().wire("CONFIG", "SET", "tls-ciphers", "nonsense"))
          .endsWith("tls-ciphers: unknown cipher or keyword 'nonsense'\r\n");
      assertThat(serverCertificateName()).isEqualTo("CN=renewed");
      assertThat(before.text("PING")).isEqualTo("PONG");
    }
  }

  @Test
  void shouldAutoReloadRenewedCertificatesWhenEnabled() throws Exception {
    try (InProcessServer server = serve("--tls-auto-reload-interval", "1");
        RespClient before = connect()) {
      certificates.write("server", certificates.issue("renewed", 10));

      await().untilAsserted(() -> assertThat(serverCertificateName()).isEqualTo("CN=renewed"));
      assertThat(before.text("PING")).isEqualTo("PONG");
      assertThat(server.client().text("PING")).isEqualTo("PONG");
    }
  }

  @Test
  void changingTheTlsEngineShouldKeepConnectionsOpen() throws Exception {
    try (InProcessServer server = serve("--tls-engine", "boringssl");
        RespClient before = connect()) {
      assertThat(before.text("INFO", "server")).contains("tls_engine:boringssl\r\n");
      assertThat(server.client().text("CONFIG", "SET", "tls-engine", "java")).isEqualTo("OK");
      assertThat(before.text("INFO", "server"))
          .contains("tls_engine:java\r\ntls_engine_reason:tls-engine is java\r\n");
      assertThat(ping(client)).isEqualTo("+PONG");
    }
  }

  @Test
  void shouldReportCertificateExpiryAndRejectAnExpiredReplacement() throws Exception {
    String[] arguments = certificates.serverArguments(port);
    certificates.write("server", certificates.issue("old", -2));
    try (InProcessServer server = InProcessServer.start(directory.resolve("data"), arguments)) {
      String file = certificates.certificateFile("server").toString();
      long day = Duration.ofDays(1).toSeconds();
      assertThat(server.infoNumber("server", "tls_cert_expires_in_seconds"))
          .isBetween(-3 * day, -day);

      certificates.write("server", certificates.issue("renewed", 10));
      assertThat(server.client().text("CONFIG", "SET", "tls-cert-file", file)).isEqualTo("OK");
      // INFO reports the earliest expiry among all certificates. After the renewal, the CA
      // certificate is the first to expire, within a day.
      assertThat(server.infoNumber("server", "tls_cert_expires_in_seconds")).isBetween(1L, day);

      certificates.write("server", certificates.issue("old", -2));
      assertThat(server.client().wire("CONFIG", "SET", "tls-cert-file", file))
          .contains("the certificate 'CN=old' expired at ");
      assertThat(serverCertificateName()).isEqualTo("CN=renewed");
    }
  }

  @ParameterizedTest
  @CsvSource({"localhost, true", "127.0.0.1, false"})
  void aReplicaShouldSendSniForHostNamesButNotIpAddresses(String host, boolean named)
      throws Exception {
    try (ServerSocket master = new ServerSocket(0, 1, InetAddress.getByName(host));
        InProcessServer replica = serve("--tls-replication", "yes")) {
      replica.client().text("REPLICAOF", host, master.getLocalPort());
      try (Socket link = master.accept()) {
        int length = ByteBuffer.wrap(link.getInputStream().readNBytes(5)).getShort(3);
        byte[] hello = link.getInputStream().readNBytes(length);
        assertThat(new String(hello, StandardCharsets.ISO_8859_1).contains(host)).isEqualTo(named);
      }
    }
  }

  private String serverCertificateName() throws Exception {
    try (SSLSocket socket = certificates.connect(port, client)) {
      X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
      return certificate.getSubjectX500Principal().getName();
    }
  }

  @Test
  void shouldOpenAndCloseTheTlsPortAtRuntime() throws Exception {
    try (InProcessServer server = serve("--tls-port", "0")) {
      RespClient admin = server.client();
      assertThat(admin.text("CONFIG", "SET", "tls-port", Integer.toString(port))).isEqualTo("OK");
      try (RespClient fresh = connect()) {
        assertThat(admin.text("CONFIG", "SET", "tls-port", "0")).isEqualTo("OK");
        assertThat(fresh.text("PING")).isEqualTo("PONG");
      }
      assertThatThrownBy(this::connect).isInstanceOf(IOException.class);
      assertThat(admin.wire("CONFIG", "SET", "tls-port", Integer.toString(server.port())))
          .endsWith("Unable to listen on this port. Check server logs.\r\n");
    }
  }

  @Test
  @Tag("long")
  void l7_stalledHandshakesShouldUseLittleMemory() throws Exception {
    byte[] hello = clientHello();
    List<byte[]> prefixes =
        List.of(
            largestIncompleteHello(), hello, Arrays.copyOf(hello, hello.length / 2), new byte[0]);
    List<Socket> stalled = new ArrayList<>();
    try (InProcessServer server = serve()) {
      assertThat(ping(client)).isEqualTo("+PONG");
      for (byte[] prefix : prefixes) {
        long before = usedHeapBytes();
        for (int i = 0; i < STALLED / prefixes.size(); i++) {
          Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
          socket.setSoTimeout(20_000);
          stalled.add(socket);
          socket.getOutputStream().write(prefix);
        }
        // The server must still serve a new client. This PING also gives the server time to read
        // the input of the stalled clients, before the test measures their memory.
        assertThat(ping(client)).isEqualTo("+PONG");
        assertThat((usedHeapBytes() - before) / (STALLED / prefixes.size()))
            .as("held for each that sent %d bytes", prefix.length)
            .isLessThan(STALLED_BYTES_MAX);
      }
      assertThat(server.infoNumber("clients", "connected_clients")).isEqualTo(1);
      // On handshake timeout, the server sends an alert and closes the connection.
      assertThat(stalled.getFirst().getInputStream().readAllBytes()).hasSizeLessThan(100);
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
    }
  }

  /**
   * Returns the heap usage after a GC. There is no need to measure off-heap memory, because an
   * incomplete TLS record uses only one off-heap buffer of fixed size.
   */
  private static long usedHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /** Returns a 32 KB ClientHello in two records, with the last byte missing. */
  private static byte[] largestIncompleteHello() {
    ByteBuffer bytes = ByteBuffer.allocate(2 * (5 + RECORD_BYTES) - 1);
    byte[] record = {22, 3, 1, RECORD_BYTES >> 8, 0};
    bytes.put(record).put(new byte[] {1, 0, 0x7f, 0}).position(5 + RECORD_BYTES).put(record);
    return bytes.array();
  }

  private static byte[] clientHello() throws Exception {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    engine.wrap(ByteBuffer.allocate(0), hello);
    return Arrays.copyOf(hello.array(), hello.position());
  }
}
