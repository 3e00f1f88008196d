package dev.millrace.tools.store;

import static dev.millrace.tools.store.StoreException.Kind.PERMANENT;
import static dev.millrace.tools.store.StoreException.Kind.UNAVAILABLE;
import static dev.millrace.tools.store.Stores.failure;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.millrace.engine.testing.NetworkNamespace;
import dev.millrace.engine.testing.Program;
import dev.millrace.tools.Millrace;
import dev.millrace.tools.store.FakeS3.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the S3 client's endpoints, TLS and proxy handling. All services, including the metadata
 * services, are mocks on loopback.
 */
@Tag("server")
@Tag("long")
@Timeout(300)
@ExtendWith(NetworkNamespace.class)
class ConnectionsTest {
  private Path home;
  private FakeS3 s3;
  private FakeS3 sts;
  private FakeS3 metadata;

  @BeforeEach
  void start() throws IOException {
    home = NetworkNamespace.newDirectory();
    Files.createDirectory(home.resolve(".aws"));
    s3 = new FakeS3(new MemoryStore());
    sts = new FakeS3(new MemoryStore());
    sts.script(request -> CredentialsTest.session(request, Duration.ofHours(1)));
    metadata = new FakeS3(new MemoryStore());
    metadata.script(request -> {
      String name = request.uri().getPath().replaceAll(".*/", "");
      String keys =
          """
          {"Code": "Success", "AccessKeyId": "%s", "SecretAccessKey": "s", "Token": "t", "Expiration": "%s"}
          """
              .formatted(name, Instant.now().plusSeconds(36_000));
      return new Reply(200, Map.of(), name.matches("|token") ? "instance" : keys);
    });
  }

  @AfterEach
  void stop() throws IOException {
    s3.close();
    sts.close();
    metadata.close();
  }

  @Test
  void shouldNotContactMetadataServicesByDefault() throws IOException {
    String container = "AWS_CONTAINER_CREDENTIALS_FULL_URI=" + metadata.url() + "/container";
    assertThat(status(List.of(container))).contains("no credentials for S3");
    for (String source : List.of("Ec2InstanceMetadata", "EcsContainer")) {
      config(
          "[default]\nrole_arn = r\nsource_profile = a\n[profile a]\nrole_arn = r\ncredential_source = "
              + source);
      assertThat(status(List.of(container))).contains("Add --instance-metadata");
    }
    // With defaults_mode = auto and no region, the AWS SDK's own credential providers would call
    // the metadata service. Check that our AssumeRole and web identity providers do not.
    config(
        "[default]\ndefaults_mode = auto\nrole_arn = r\nsource_profile = default\naws_access_key_id = a\naws_secret_access_key = b");
    status(List.of());
    assertThat(signer()).isEqualTo("AssumeRole");
    Path token = Files.writeString(home.resolve("token"), "token");
    status(
        List.of(
            "AWS_DEFAULTS_MODE=auto", "AWS_ROLE_ARN=r", "AWS_WEB_IDENTITY_TOKEN_FILE=" + token));
    assertThat(signer()).isEqualTo("AssumeRoleWithWebIdentity");

    assertThat(metadata.requests()).isEmpty();
  }

  @Test
  void shouldUseMetadataCredentialsWhenEnabled() {
    status(List.of(), "--instance-metadata");
    assertThat(signer()).isEqualTo("instance");

    status(
        List.of("AWS_CONTAINER_CREDENTIALS_FULL_URI=" + metadata.url() + "/container"),
        "--instance-metadata");
    assertThat(signer()).isEqualTo("container");
  }

  @Test
  void shouldNotLogCredentialsFileContents() throws IOException {
    config("[default]\naws_access_key_id = a\naws_secret_access_key =\nhidden*secret=\n");

    assertThat(status(List.of())).hasLineCount(1).contains("needs both").doesNotContain("hidden");
  }

  @Test
  void shouldTrustAPrivateCaOnlyWhenConfigured() throws Exception {
    String commands =
        """
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=store -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem &&
        openssl pkcs12 -export -in cert.pem -inkey key.pem -passout pass:a -out store.p12
        """;
    Program.run(home, "sh", "-c", commands).outputOfSuccess();
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(
        KeyStore.getInstance(home.resolve("store.p12").toFile(), "a".toCharArray()),
        "a".toCharArray());
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    String caFile = home.resolve("cert.pem").toString();

    try (FakeS3 secure = new FakeS3(new MemoryStore(), server)) {
      String url = "https://127.0.0.1:" + secure.port();
      probe(url, Map.of(), "--s3-cacert", caFile);
      probe(url, Map.of("AWS_CA_BUNDLE", caFile));
      assertThat(failure(PERMANENT, () -> probe(url, Map.of()))).contains("--s3-cacert");
      assertThat(
              failure(
                  PERMANENT,
                  () ->
                      probe("https://localhost:" + secure.port(), Map.of(), "--s3-cacert", caFile)))
          .contains("must name its host");
    }
  }

  @Test
  void shouldProxyPathStyleAndVirtualHostedRequests() throws IOException {
    Map<String, String> proxy = Map.of("HTTP_PROXY", s3.url());
    probe("http://store.invalid", proxy);
    assertThat(s3.requests().getLast().uri().toString())
        .startsWith("http://store.invalid/backups/probe-");

    s3.script(_ -> Reply.error(403, "AccessDenied", ""));
    failure(PERMANENT, () -> probe("http://store.invalid", proxy, "--no-path-style"));
    assertThat(s3.requests().getLast().uri().toString())
        .startsWith("http://backups.store.invalid/probe-");
  }

  @Test
  void shouldBypassTheProxyForLoopback() throws IOException {
    probe(s3.url(), Map.of("HTTP_PROXY", sts.url()));

    assertThat(sts.requests()).isEmpty();
  }

  @Test
  void shouldReportTheEndpointOfAnUnreachableStore() throws IOException {
    FakeS3 stopped = new FakeS3(new MemoryStore());
    stopped.close();

    assertThat(failure(UNAVAILABLE, () -> probe(stopped.url(), Map.of())))
        .contains(stopped.url(), "Connection refused");
  }

  private static void probe(String endpoint, Map<String, String> variables, String... options)
      throws IOException {
    Map<String, String> environment = new HashMap<>(Stores.KEYS);
    environment.putAll(variables);
    try (ObjectStore store = Stores.open("s3://backups", endpoint, environment, options)) {
      ConditionProbe.require(store);
    }
  }

  /**
   * Runs {@code backup status} in a separate process, because the AWS SDK reads real environment
   * variables.
   */
  private String status(List<String> variables, String... options) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "HOME=" + home,
                "AWS_EC2_METADATA_SERVICE_ENDPOINT=" + metadata.url(),
                "AWS_ENDPOINT_URL_S3=" + s3.url(),
                "AWS_ENDPOINT_URL_STS=" + sts.url()));
    command.addAll(variables);
    command.addAll(NetworkNamespace.java(Millrace.class));
    command.addAll(List.of("backup", "status", "s3://backups"));
    command.addAll(List.of(options));
    return Program.run(home, command.toArray(String[]::new)).output();
  }

  private String signer() {
    return s3.requests().getLast().header("Authorization").split("[=/]", -1)[1];
  }

  private void config(String text) throws IOException {
    Files.writeString(home.resolve(".aws/config"), text);
  }
}
