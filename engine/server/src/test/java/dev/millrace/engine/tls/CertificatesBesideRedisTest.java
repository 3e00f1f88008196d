package dev.millrace.engine.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives Redis and Millrace the same certificates and keys, which {@code openssl} makes. */
@Tag("server")
@Timeout(120)
class CertificatesBesideRedisTest {
  private static Certificates own;
  private static RealRedis redis;
  private static InProcessServer millrace;
  private static InProcessServer boringSsl;

  @TempDir Path directory;

  @BeforeAll
  static void start(@TempDir Path shared) throws Exception {
    own = new Certificates(shared);
    redis = LaterPeers.REDIS_8.start(own.serverArguments(ServerProcess.freePort()));
    millrace = InProcessServer.start(own.serverArguments(ServerProcess.freePort()));
    boringSsl =
        InProcessServer.start(
            own.serverArguments(ServerProcess.freePort(), "--tls-engine", "boringssl"));
  }

  @AfterAll
  static void stop() {
    redis.close();
    millrace.close();
    boringSsl.close();
  }

  static Stream<Arguments> table() throws IOException {
    return resource("certificates.table")
        .lines()
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .map(line -> Arguments.of((Object[]) line.split(" +! ", -1)));
  }

  @ParameterizedTest(name = "{1}: {0}")
  @MethodSource("table")
  void aPeerShouldBeAcceptedAsByRedis(String role, String what, String commands) throws Exception {
    make(commands);
    boolean isClient = List.of("both", "client").contains(role);
    boolean isServer = List.of("both", "server").contains(role);

    assertThat(admitsPeer(redis)).as("Redis admits %s", what).isEqualTo(isClient);
    assertThat(admitsPeer(millrace)).as("Java's engine admits %s", what).isEqualTo(isClient);
    assertThat(admitsPeer(boringSsl)).as("BoringSSL admits %s", what).isEqualTo(isClient);

    assertThat(presentPeer(redis, "")).isEqualTo("OK");
    assertThat(ping(redis, "--cacert", "cas.pem"))
        .as("Redis connects to %s", what)
        .isEqualTo(isServer);
    for (String protocol : List.of("TLSv1.2", "TLSv1.3")) {
      assertThat(connectsToRedis(protocol))
          .as("%s connects to %s", protocol, what)
          .isEqualTo(isServer);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      textBlock =
          """
          empty subject ! subject=/ issue peer peer subjectAltName=critical,DNS:a; cp peer.crt cas.pem
          neither a subject nor ! root $CA; subject=/ peer subjectAltName=DNS:a
          curve brainpoolP256r1 ! curve peer brainpoolP256r1; plain
          curve secp256k1 ! curve peer secp256k1; plain
          curve secp224r1 ! curve peer secp224r1; plain
          with explicit curve ! curve peer prime256v1 -param_enc explicit; plain
          key has explicit curve ! plain; openssl ec -in peer.key -param_enc explicit -out peer.key
          compressed EC point ! curve peer prime256v1 -conv_form compressed; plain
          more than two primes ! rsa peer -primes 3; plain
          """)
  void aFileThatOnlyJavaCannotUseShouldBeExplained(String form, String commands) throws Exception {
    make(commands);

    assertThat(presentPeer(redis, "")).isEqualTo("OK");
    assertThat(presentPeer(millrace, ""))
        .contains(form, "openssl ")
        .doesNotContain("corrupt", "match");
  }

  @ParameterizedTest
  @ValueSource(strings = {"-param_enc explicit", "-conv_form compressed"})
  void theCommandOfTheMessageShouldConvertAKey(String form) throws Exception {
    make("curve peer prime256v1 " + form + "; plain");
    String command = presentPeer(millrace, "").replaceAll(".*(openssl [^,]*).*", "$1");
    make(command.replace("KEY", "peer.key") + " -out peer.key; rm chain.pem; peer");

    assertThat(presentPeer(millrace, "")).isEqualTo("OK");
    assertThat(ping(millrace, "--cacert", "cas.pem")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"brainpoolP256r1", "prime256v1 -param_enc explicit"})
  void aCaFileWithOnlyAnUnusableCaShouldBeExplained(String curve) throws Exception {
    make("curve root " + curve + "; plain");

    assertThat(trustCas(millrace)).contains("cas.pem", "curve", "which Java cannot");
    assertThat(presentPeer(millrace, "")).isEqualTo("OK");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "pkcs8 -topk8 -v2 aes128 -v2prf hmacWithSHA1",
        "pkcs8 -topk8 -v2 aes256 -v2prf hmacWithSHA512",
        "pkcs8 -topk8 -v2 aria192",
        "pkcs8 -topk8 -v2 camellia128",
        "pkcs8 -topk8 -v1 PBE-SHA1-3DES",
        "pkcs8 -topk8 -v1 PBE-SHA1-2DES",
        "ec -aes192",
        "ec -des3"
      })
  void anEncryptedKeyShouldBeReadAsByRedis(String command) throws Exception {
    make(
        "plain; mv peer.key plain; openssl "
            + command
            + " -in plain -out peer.key -passout pass:pw");

    for (Peer server : List.of(redis, millrace)) {
      assertThat(presentPeer(server, "pw")).isEqualTo("OK");
      assertThat(ping(server, "--cacert", "cas.pem")).isTrue();
    }
  }

  private static String resource(String name) throws IOException {
    try (InputStream in = CertificatesBesideRedisTest.class.getResourceAsStream("/tls/" + name)) {
      return new String(Objects.requireNonNull(in).readAllBytes(), UTF_8);
    }
  }

  private void make(String commands) throws IOException {
    Program.require("openssl");
    Program.run(directory, "bash", "-efc", resource("issue.sh") + commands + "; finish")
        .outputOfSuccess();
  }

  private boolean admitsPeer(Peer server) {
    return trustCas(server).equals("OK")
        && ping(server, "--insecure", "--cert", "chain.pem", "--key", "peer.key");
  }

  private String trustCas(Peer server) {
    return configure(server, own.certificateFile("server"), own.keyFile("server"), "", "yes");
  }

  private String presentPeer(Peer server, String passphrase) {
    return configure(
        server, directory.resolve("chain.pem"), directory.resolve("peer.key"), passphrase, "no");
  }

  private String configure(Peer server, Path chain, Path key, String passphrase, String verifies) {
    Path cas = verifies.equals("yes") ? directory.resolve("cas.pem") : own.caFile();
    List<String> words = new ArrayList<>(List.of("CONFIG", "SET", "tls-auth-clients", verifies));
    words.addAll(List.of("tls-cert-file", chain.toString(), "tls-key-file", key.toString()));
    words.addAll(List.of("tls-key-file-pass", passphrase, "tls-ca-cert-file", cas.toString()));
    return RespClient.render(server.client().call(words.toArray()));
  }

  private static int tlsPort(Peer server) {
    return Integer.parseInt(
        server.client().text("CONFIG", "GET", "tls-port").replaceAll("\\D", ""));
  }

  private boolean ping(Peer server, String... options) {
    List<String> command = new ArrayList<>(List.of(LaterPeers.REDIS_8.cli().toString(), "--tls"));
    command.addAll(List.of("-h", "127.0.0.1", "-p", Integer.toString(tlsPort(server))));
    command.addAll(List.of(options));
    command.add("PING");
    return Program.run(directory, command.toArray(String[]::new)).output().contains("PONG");
  }

  /** Connects as a replica does. */
  private boolean connectsToRedis(String protocol) throws Exception {
    Config config = new Config();
    config.set(List.of("tls-ca-cert-file", "cas.pem", "tls-protocols", protocol), true);
    config.set(List.of("tls-cert-file", own.certificateFile("server").toString()), true);
    config.set(List.of("tls-key-file", own.keyFile("server").toString()), true);
    try (Tls tls = Tls.read(config.tls, directory);
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), tlsPort(redis));
        RespClient client = RespClient.over(tls.over(socket))) {
      return client.text("PING").equals("PONG");
    } catch (ConfigException | SSLException refused) {
      return false;
    }
  }
}
