package dev.millrace.tools.store;

import static dev.millrace.tools.store.StoreException.Kind.PERMANENT;
import static dev.millrace.tools.store.Stores.bytes;
import static dev.millrace.tools.store.Stores.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.millrace.tools.store.FakeS3.Reply;
import dev.millrace.tools.store.FakeS3.Request;
import dev.millrace.tools.store.ObjectStore.Condition;
import dev.millrace.tools.store.ObjectStore.Entry;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the S3 client's requests and its handling of each kind of reply. */
@Tag("slow")
class S3StoreTest extends ObjectStoreSpec {
  private final MemoryStore memory = new MemoryStore();
  private final FakeS3 s3;
  private final ObjectStore store;

  S3StoreTest() throws IOException {
    s3 = new FakeS3(memory);
    store = open();
  }

  @Override
  ObjectStore store() {
    return store;
  }

  @AfterEach
  void stop() throws IOException {
    store.close();
    s3.close();
  }

  @Test
  void uploadsShouldSendContentMd5AndAvoidChunkedEncoding() throws StoreException {
    store.put("a", bytes("abc"), Condition.NONE);
    store.get("a");

    Request upload = s3.requests().getFirst();
    assertThat(upload.uri()).hasPath("/backups/prod/a").hasNoQuery();
    assertThat(upload.bodyStart()).isEqualTo("abc");
    assertThat(upload.header("Content-MD5")).isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
    assertThat(s3.requests())
        .flatExtracting(request -> request.headers().keySet())
        .noneMatch(
            name -> name.matches("(?i).*(checksum|trailer|content-encoding|transfer-encoding).*"));
  }

  @Test
  void aListingShouldLeaveOutNeighboringPrefixesAndDirectoryMarkers() throws StoreException {
    for (String name : List.of("prod/", "prod/a", "prod/b/", "prod2/a")) {
      memory.put(name, bytes(""), Condition.NONE);
    }

    assertThat(store.list("")).extracting(Entry::name).containsExactly("a");
  }

  @ParameterizedTest
  @CsvSource({
    "409, ConditionalRequestConflict",
    "429, TooManyRequests",
    "500, InternalError",
    "503, SlowDown",
    "400, RequestTimeout",
    "400, ThrottlingException",
    "400, BadDigest"
  })
  void aTransientErrorShouldBeRetried(int status, String code) throws StoreException {
    s3.script(_ -> s3.requests().size() == 1 ? Reply.error(status, code, "") : null);
    store.put("a", bytes("1"), Condition.ABSENT);

    assertThat(s3.requests()).extracting(Request::method).containsExactly("PUT", "GET", "PUT");
    assertThat(memory.get("prod/a").bytes()).asString().isEqualTo("1");
  }

  @ParameterizedTest
  @CsvSource({
    "403, InvalidAccessKeyId, does not know the access key from AWS_ACCESS_KEY_ID",
    "403, SignatureDoesNotMatch, the secret key from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is wrong",
    "400, ExpiredToken, is expired",
    "403, AccessDenied, needs the permission s3:GetObject",
    "404, NoSuchBucket, the bucket does not exist",
    "403, RequestTimeTooSkewed, clock differs",
    "400, AuthorizationHeaderMalformed, not in the region us-east-1",
    "403, InvalidObjectState, archive storage class",
    "501, NotImplemented, does not support",
    "400, Novel, refused the request (HTTP 400 Novel: first second)"
  })
  void shouldExplainPermanentErrorsInOneLine(int status, String code, String cause) {
    s3.script(_ -> Reply.error(status, code, "first\nsecond"));

    assertThat(failure(PERMANENT, () -> store.get("a")))
        .startsWith("s3://backups/prod/a: ")
        .contains(cause);
    assertThat(s3.requests()).hasSize(1);
  }

  @Test
  void aWrongRegionErrorShouldSuggestTheCorrectRegion() {
    s3.script(_ ->
        new Reply(
            301,
            Map.of("x-amz-bucket-region", "eu-west-1"),
            Reply.error(301, "PermanentRedirect", "").body()));

    assertThat(failure(PERMANENT, () -> store.list(""))).contains("--region eu-west-1");
  }

  @Test
  void shouldRedactSecretsInErrorReplies() throws IOException {
    Map<String, String> environment = new HashMap<>(Stores.KEYS);
    environment.put("AWS_SESSION_TOKEN", "made-up-token");
    s3.script(_ -> Reply.error(400, "InvalidToken", "made-up-token " + FakeS3.SECRET));

    try (ObjectStore session = Stores.open("s3://backups", s3.url(), environment)) {
      assertThat(failure(PERMANENT, () -> session.get("a"))).doesNotContain("made-up");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 404})
  void shouldNotMistakeAWebServerForAnEmptyBucket(int status) {
    s3.script(_ -> new Reply(status, Map.of(), "<html><body>Welcome</body></html>"));

    assertThat(failure(PERMANENT, () -> store.get("a"))).contains("Check --endpoint");
    assertThat(failure(PERMANENT, () -> store.list(""))).contains("Check --endpoint");
    assertThat(failure(PERMANENT, () -> store.put("a", bytes("1"), Condition.NONE)))
        .contains("Check --endpoint");
  }

  @Test
  void shouldFailIfTheRangeHeaderIsIgnored() {
    s3.script(_ -> new Reply(200, Map.of("ETag", "\"1\""), "0123"));

    failure(PERMANENT, () -> store.get("a", 2, 4));
    failure(PERMANENT, () -> store.get("a", 0, 2));
  }

  @Test
  void encryptionShouldBeRequestedAndConfirmed() throws IOException {
    try (ObjectStore encrypting = open("--sse-kms-key", "key-1")) {
      assertThat(failure(PERMANENT, () -> encrypting.put("a", bytes("1"), Condition.NONE)))
          .contains("ignored --sse");

      s3.script(_ ->
          new Reply(200, Map.of("ETag", "\"1\"", "x-amz-server-side-encryption", "aws:kms"), ""));
      encrypting.put("a", bytes("1"), Condition.NONE);
    }
    assertThat(s3.requests().getLast().header("x-amz-server-side-encryption")).isEqualTo("aws:kms");
    assertThat(s3.requests().getLast().header("x-amz-server-side-encryption-aws-kms-key-id"))
        .isEqualTo("key-1");
  }

  @ParameterizedTest
  @CsvSource({
    "--endpoint, 127.0.0.1:1, must be a URL",
    "--endpoint, http://id:hidden@127.0.0.1:1, cannot contain credentials",
    "--region, eu west, must be a name",
    "--sse, yes, takes AES256 or aws:kms",
    "--s3-timeout, 0, at least 1 second",
    "--s3-cacert, /nonexistent, cannot read CA certificates from /nonexistent"
  })
  void aWrongOptionShouldBeRefusedBeforeAnyRequest(String option, String value, String message) {
    assertThatIOException()
        .isThrownBy(() -> open(option, value))
        .withMessageContaining(message)
        .withMessageNotContaining("hidden");
  }

  private ObjectStore open(String... options) throws IOException {
    return Stores.open("s3://backups/prod", s3.url() + "/", Stores.KEYS, options);
  }

  @Test
  void shouldRetrySlowDownRepliesEvenOnTheFirstRequest() throws StoreException {
    long busyUntil = System.nanoTime() + Duration.ofSeconds(7).toNanos();
    s3.script(_ -> System.nanoTime() < busyUntil ? Reply.error(503, "SlowDown", "") : null);
    assertThat(store.list("")).isEmpty();
  }

  @Test
  void shouldSupportStoresThatRequireUnquotedETags() throws StoreException {
    s3.requireUnquotedETags();
    ConditionProbe.require(store);

    Condition first = new Condition.Version(store.put("a", bytes("1"), Condition.ABSENT));
    store.put("a", bytes("2"), first);
    failure(StoreException.Kind.CONDITION_FAILED, () -> store.put("a", bytes("3"), first));
  }
}
