package dev.millrace.tools.store;

import static dev.millrace.tools.store.StoreException.Kind.PERMANENT;
import static dev.millrace.tools.store.StoreException.Kind.UNAVAILABLE;
import static dev.millrace.tools.store.Stores.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.millrace.tools.store.FakeS3.Reply;
import dev.millrace.tools.store.FakeS3.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which credentials sign a request. Metadata services are tested only in {@link
 * ConnectionsTest}.
 */
class CredentialsTest {
  private final Path home;
  private final FakeS3 s3;
  private final FakeS3 sts;
  private final Map<String, String> environment = new HashMap<>();

  CredentialsTest(@TempDir Path home) throws IOException {
    this.home = home;
    s3 = new FakeS3(new MemoryStore());
    sts = new FakeS3(new MemoryStore());
    sts.script(request -> session(request, Duration.ofHours(1)));
    Files.createDirectory(home.resolve(".aws"));
    environment.put("HOME", home.toString());
    environment.put("AWS_ENDPOINT_URL_STS", sts.url());
  }

  @AfterEach
  void stop() throws IOException {
    s3.close();
    sts.close();
  }

  @Test
  void precedenceShouldBeOptionsThenEnvironmentThenProfiles() throws IOException {
    write(".aws/credentials", keys("default", "first") + keys("prod", "second"));
    write(".aws/config", "[profile prod]\nregion = eu-west-1\n");
    assertThat(signature()).contains("=first/", "/us-east-1/");

    environment.put("AWS_PROFILE", "prod");
    assertThat(signature()).contains("=second/", "/eu-west-1/");

    environment.putAll(
        Map.of(
            "AWS_ACCESS_KEY_ID",
            "third\n",
            "AWS_SECRET_ACCESS_KEY",
            "s",
            "AWS_SESSION_TOKEN",
            "t",
            "AWS_DEFAULT_REGION",
            "garage"));
    assertThat(signature()).contains("=third/", "/garage/");
    assertThat(s3.requests().getLast().header("x-amz-security-token")).isEqualTo("t");

    assertThat(signature("--profile", "default", "--region", "auto")).contains("=first/", "/auto/");
    assertThat(signature("--credentials-file", write("own", keys("default", "fourth"))))
        .contains("=fourth/");
  }

  @Test
  void aRotatedKeyShouldBeUsedWithoutARestart() throws IOException {
    try (ObjectStore store = open("--credentials-file", write("own", keys("default", "old")))) {
      store.list("");
      write("own", keys("default", "new"));
      store.list("");
    }
    assertThat(s3.requests().getLast().header("Authorization")).contains("=new/");
  }

  @Test
  void aWebIdentityTokenShouldBeReadAgainForEachSession() throws IOException {
    sts.script(request -> session(request, Duration.ofSeconds(30)));
    environment.put("AWS_WEB_IDENTITY_TOKEN_FILE", write("token", "first-token\n"));
    environment.put("AWS_ROLE_ARN", "backup-role");
    try (ObjectStore store = open()) {
      store.list("");
      write("token", "second-token");
      store.list("");
    }

    assertThat(sts.requests().getFirst().bodyStart())
        .contains("RoleArn=backup-role")
        .endsWith("WebIdentityToken=first-token");
    assertThat(sts.requests().getLast().bodyStart()).contains("second-token");
    assertThat(s3.requests().getLast().header("Authorization"))
        .contains("=AssumeRoleWithWebIdentity/");
  }

  @Test
  void aRefusedTokenShouldNotBePrinted() throws IOException {
    sts.script(_ ->
        new Reply(
            400,
            Map.of(),
            "<ErrorResponse>"
                + Reply.error(400, "InvalidIdentityToken", "hidden").body()
                + "</ErrorResponse>"));
    write(
        ".aws/config",
        "[default]\nrole_arn = r\nweb_identity_token_file = " + write("token", "hidden"));

    assertThat(failure(PERMANENT, this::signature))
        .contains("web identity token", "InvalidIdentityToken")
        .doesNotContain("hidden");
    Files.delete(home.resolve("token"));
    assertThat(failure(PERMANENT, this::signature)).contains("No such file");
  }

  @Test
  void shouldAssumeARoleWithSourceProfileCredentials() throws IOException {
    write(".aws/credentials", keys("base", "base-id"));
    write(
        ".aws/config",
        "[default]\nrole_arn = backup-role\nsource_profile = base\nexternal_id = e1\n");

    assertThat(signature()).contains("=AssumeRole/");
    assertThat(sts.requests().getFirst().header("Authorization")).contains("=base-id/");
    assertThat(sts.requests().getFirst().bodyStart())
        .contains("RoleArn=backup-role", "ExternalId=e1");
  }

  @Test
  void shouldRunCredentialProcessWithoutLeakingSecrets() throws IOException {
    String output =
        write(
            "output",
            "{\"Version\": 1, \"AccessKeyId\": \"process-id\", \"SecretAccessKey\": \"hidden\"}");
    write(".aws/config", "[default]\ncredential_process = cat " + output);
    assertThat(signature()).contains("=process-id/");

    write("output", "{\"Version\": 1, \"SecretAccessKey\": hidden}");
    assertThat(failure(UNAVAILABLE, () -> signature("--s3-timeout", "1")))
        .contains("credential_process")
        .doesNotContain("hidden");
  }

  @Test
  void shouldReportInvalidCredentialConfiguration() throws IOException {
    write(
        ".aws/config",
        "[profile a]\nrole_arn = r\nsource_profile = b\n[profile b]\nrole_arn = r\nsource_profile = a\n");
    assertThatIOException()
        .isThrownBy(() -> open("--profile", "a"))
        .withMessageContaining("its own source_profile");
    assertThatIOException()
        .isThrownBy(() -> open("--profile", "c"))
        .withMessageContaining("no profile [c]");

    String malformed = write("own", "[default]\nhidden\n");
    assertThatIOException()
        .isThrownBy(() -> open("--credentials-file", malformed))
        .withMessageContaining("is malformed")
        .withMessageNotContaining("hidden");

    environment.put("AWS_ACCESS_KEY_ID", "id");
    assertThatIOException().isThrownBy(this::open).withMessageContaining("set both");
  }

  private String signature(String... options) throws IOException {
    try (ObjectStore store = open(options)) {
      store.list("");
    }
    return s3.requests().getLast().header("Authorization");
  }

  private ObjectStore open(String... options) throws IOException {
    return Stores.open("s3://backups", s3.url(), environment, options);
  }

  private String write(String name, String text) throws IOException {
    return Files.writeString(home.resolve(name), text).toString();
  }

  private static String keys(String profile, String id) {
    return "["
        + profile
        + "]\naws_access_key_id = "
        + id
        + "\naws_secret_access_key = "
        + FakeS3.SECRET
        + "\n";
  }

  /** Builds an STS reply whose access key ID is the name of the requested action. */
  static Reply session(Request request, Duration validity) {
    String xml =
        """
        <%1$sResponse><%1$sResult><Credentials><AccessKeyId>%1$s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
        <SessionToken>t</SessionToken><Expiration>%2$s</Expiration></Credentials></%1$sResult></%1$sResponse>
        """
            .formatted(request.bodyStart().split("[=&]", -1)[1], Instant.now().plus(validity));
    return new Reply(200, Map.of(), xml);
  }
}
