package dev.millrace.tools.store;

import static dev.millrace.tools.store.StoreException.Kind.PERMANENT;
import static dev.millrace.tools.store.StoreException.Kind.UNAVAILABLE;
import static dev.millrace.tools.store.Stores.bytes;
import static dev.millrace.tools.store.Stores.failure;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.NetworkNamespace;
import dev.millrace.tools.store.FaultyProxy.Fault;
import dev.millrace.tools.store.ObjectStore.Condition;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the S3 client against a real SeaweedFS, through a proxy that injects faults. */
@Tag("server")
@Tag("long")
@Timeout(300)
@ExtendWith(NetworkNamespace.class)
class SeaweedFsTest extends ObjectStoreSpec {
  private final String address = "s3://backups/" + UUID.randomUUID();
  private FaultyProxy proxy;
  private ObjectStore store;

  @BeforeEach
  void start() throws IOException {
    proxy = new FaultyProxy(SeaweedFs.port());
    store = open();
  }

  @AfterEach
  void stop() throws IOException {
    store.close();
    proxy.close();
  }

  @Override
  ObjectStore store() {
    return store;
  }

  @Override
  int manyObjects() {
    return 1_010;
  }

  @Test
  void aChainOfConditionalWritesShouldSurviveEveryFault() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    SplittableRandom faults = random.split();
    try (ObjectStore shortTimeout = open("--s3-timeout", "4")) {
      Condition condition =
          new Condition.Version(shortTimeout.put("catalog", bytes("first"), Condition.ABSENT));
      for (Fault fault : Fault.values()) {
        byte[] bytes = new byte[1 << 20];
        random.nextBytes(bytes);
        proxy.next(fault);
        condition = new Condition.Version(shortTimeout.put("catalog", bytes, condition));
        proxy.next(fault);
        assertThat(shortTimeout.get("catalog").bytes()).as("%s", fault).isEqualTo(bytes);
      }
      assertThat(proxy.injected()).isEqualTo(2 * (Fault.values().length - 1));

      proxy.otherwise(() -> Fault.quickOrNone(faults, 30));
      for (int i = 0; i < 100; i++) {
        condition = new Condition.Version(store.put("catalog", bytes("write " + i), condition));
      }
      assertThat(store.get("catalog").bytes()).asString().isEqualTo("write 99");
    }
  }

  @Test
  void stalledUploadsAndSlowDownloadsShouldTimeOut() throws IOException {
    store.put("a", new byte[100_000], Condition.NONE);
    try (ObjectStore shortTimeout = open("--s3-timeout", "1")) {
      long start = System.nanoTime();
      proxy.otherwise(() -> Fault.STALL);
      assertThat(
              failure(UNAVAILABLE, () -> shortTimeout.put("b", new byte[32 << 20], Condition.NONE)))
          .contains("timed out");
      proxy.otherwise(() -> Fault.TRICKLE);
      assertThat(failure(UNAVAILABLE, () -> shortTimeout.get("a"))).contains("timed out");

      assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(15));
    }
  }

  @Test
  void theRateLimitShouldSlowUploadsAndDownloads() throws IOException {
    try (ObjectStore limited = open("--limit-rate", "1mb")) {
      long start = System.nanoTime();
      for (int i = 0; i < 3; i++) {
        limited.put("a", new byte[1 << 20], Condition.NONE);
        limited.get("a");
      }

      assertThat(Duration.ofNanos(System.nanoTime() - start))
          .isBetween(Duration.ofSeconds(5), Duration.ofSeconds(15));
    }
  }

  @Test
  void encryptedObjectsShouldBeReadBack() throws IOException {
    try (ObjectStore encrypting = open("--sse", "AES256")) {
      ConditionProbe.require(encrypting);
      encrypting.put("a", bytes("0123456789"), Condition.NONE);
    }

    assertThat(store.get("a", 2, 3).bytes()).asString().isEqualTo("234");
  }

  @Test
  void shouldReportCredentialPermissionAndBucketErrors() throws IOException {
    assertThat(refusal(address, "unknown-id", FakeS3.SECRET))
        .contains("does not know the access key");
    assertThat(refusal(address, FakeS3.KEY_ID, "wrong")).contains("the secret key from");
    assertThat(refusal(address, "reader-id", FakeS3.SECRET))
        .contains("needs the permission s3:PutObject");
    try (ObjectStore missing = Stores.open("s3://missing", proxy.url(), Stores.KEYS)) {
      assertThat(failure(PERMANENT, () -> missing.get("catalog")))
          .contains("the bucket does not exist");
      assertThat(failure(PERMANENT, () -> missing.list(""))).contains("the bucket does not exist");
    }
  }

  private String refusal(String bucket, String id, String secret) throws IOException {
    try (ObjectStore wrong =
        Stores.open(
            bucket,
            proxy.url(),
            Map.of("AWS_ACCESS_KEY_ID", id, "AWS_SECRET_ACCESS_KEY", secret))) {
      return failure(PERMANENT, () -> ConditionProbe.require(wrong));
    }
  }

  private ObjectStore open(String... options) throws IOException {
    return Stores.open(address, proxy.url(), Stores.KEYS, options);
  }
}
