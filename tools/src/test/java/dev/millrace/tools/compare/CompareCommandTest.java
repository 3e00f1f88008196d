package dev.millrace.tools.compare;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** Tests {@code millrace compare} on a master and its replica. */
@Tag("server")
class CompareCommandTest {
  @TempDir Path directory;

  @Test
  @Timeout(120)
  void shouldReportEqualityOrTheFirstDifferingKey() throws Exception {
    try (LiveServer master = new LiveServer(Files.createDirectory(directory.resolve("master")));
        LiveServer replica = new LiveServer(Files.createDirectory(directory.resolve("replica")))) {
      for (int i = 0; i < 300; i++) {
        master.client().set("key:" + i, "value");
      }
      replica.client().replicaof("127.0.0.1", master.port());
      while (!replica.client().info("replication").contains("master_link_status:up")) {
        Thread.sleep(20);
      }

      AtomicBoolean stopped = new AtomicBoolean();
      Thread writer =
          Thread.ofPlatform()
              .start(() -> {
                try (Jedis client = master.connect()) {
                  for (int i = 0; !stopped.get(); i++) {
                    client.set("moving:" + i % 50, "value " + i);
                  }
                }
              });
      CommandLineRun equal = compare(master, replica);
      stopped.set(true);
      writer.join();
      assertThat(equal.err()).isEmpty();
      assertThat(equal.out()).startsWith("equal at offset ");
      assertThat(equal.status()).isZero();

      replica.client().configSet("replica-read-only", "no");
      replica.client().set("key:77", "another");
      CommandLineRun different = compare(master, replica);
      assertThat(different.status()).isEqualTo(1);
      assertThat(different.lines().get(0)).startsWith("different at offset ");
      assertThat(different.lines().get(1)).contains("'key:77' of database 0");
    }
  }

  @Test
  @Timeout(120)
  void shouldWaitForARewriteAlsoWithoutWrites() throws Exception {
    try (LiveServer master = new LiveServer(Files.createDirectory(directory.resolve("master")));
        LiveServer replica = new LiveServer(Files.createDirectory(directory.resolve("replica")))) {
      for (int i = 0; i < 300; i++) {
        byte[] value = new byte[20_000];
        new SplittableRandom(i).nextBytes(value);
        master.client().set(new byte[] {(byte) i, (byte) (i >> 8)}, value);
      }
      replica.client().replicaof("127.0.0.1", master.port());
      while (!replica.client().info("replication").contains("master_link_status:up")) {
        Thread.sleep(20);
      }
      master.client().configSet("snapshot-max-rate", "100kb");
      master.client().bgrewriteaof();

      CommandLineRun impatient =
          CommandLineRun.of(
              "compare",
              "--timeout=1",
              "127.0.0.1:" + master.port(),
              "127.0.0.1:" + replica.port());
      assertThat(impatient.err()).contains("still rewriting its AOF");

      master.client().configSet("snapshot-max-rate", "3mb");
      CommandLineRun run = compare(master, replica);
      assertThat(run.out()).as(run.err()).startsWith("equal at offset ");
    }
  }

  /** Disabling the MILLRACE command makes a server behave like a stock server. */
  @Test
  @Timeout(120)
  void shouldUseDebugDigestForAStockServerOnRequestOrIfScanIsRefused() throws Exception {
    String[] stock = {"--rename-command", "MILLRACE", "", "--enable-debug-command", "yes"};
    try (LiveServer ours = new LiveServer(Files.createDirectory(directory.resolve("ours")));
        LiveServer one = new LiveServer(Files.createDirectory(directory.resolve("one")), stock);
        LiveServer other =
            new LiveServer(Files.createDirectory(directory.resolve("other")), stock)) {
      one.client().set("key", "value");
      other.client().set("key", "value");
      CommandLineRun equal =
          CommandLineRun.of(
              "compare", "--digest", "127.0.0.1:" + one.port(), "127.0.0.1:" + other.port());
      assertThat(equal.out()).startsWith("equal at offset ").contains("DEBUG DIGEST");
      assertThat(equal.status()).isZero();

      one.client().set("key", "value");
      other.client().set("key", "other");
      one.client().aclSetUser("default", "-scan");
      CommandLineRun different = compare(one, other);
      assertThat(different.out()).startsWith("different at offset ");
      assertThat(different.status()).isEqualTo(1);

      ours.client().set("key", "value");
      ours.client().set("key", "value");
      CommandLineRun refused = compare(ours, one);
      assertThat(refused.err()).contains("only by DEBUG DIGEST").contains("not allowed");
      assertThat(refused.status()).isEqualTo(1);
    }
  }

  @Test
  void shouldRejectAMalformedAddress() {
    CommandLineRun run = CommandLineRun.of("compare", "nowhere", "127.0.0.1:1");
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err()).contains("'nowhere' is not HOST:PORT");
  }

  private static CommandLineRun compare(LiveServer one, LiveServer other) {
    return CommandLineRun.of("compare", "127.0.0.1:" + one.port(), "127.0.0.1:" + other.port());
  }
}
