package dev.millrace.tools.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.RunningBackup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/**
 * Tests point-in-time recovery while clients write, the backup is pruned, and the master restarts
 * or loses writes in a failover. A restore to a random second must match the expected dataset for
 * that second.
 */
@Tag("long")
@Timeout(300)
class PointInTimeRecoveryTest {
  private static final long SEED = Long.getLong("seed", 42);
  private static final int KEYS = 20;
  private static final int EPOCHS = 6;

  @TempDir Path root;

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final TreeMap<Long, Map<String, String>> seconds = new TreeMap<>();
  private Map<String, String> model = new HashMap<>();

  @Test
  void restoresToRandomSecondsShouldMatchTheModel() throws Exception {
    Path backup = root.resolve("backup");
    Path data = Files.createDirectory(root.resolve("node"));
    LiveServer master = new LiveServer(data);
    try {
      for (int epoch = 0; epoch < EPOCHS; epoch++) {
        LiveServer next = null;
        try (RunningBackup running =
            new RunningBackup(master.port(), backup, "--keep-size", "3mb")) {
          running.awaitCaughtUp();
          if (epoch == 0) {
            overflow(master, running, backup);
          }
          write(master, 5);
          if (epoch % 2 == 0) {
            data = Files.createDirectory(root.resolve("node" + epoch));
            next = diverge(master, data);
          }
          running.awaitCaughtUp();
        }
        if (next == null) {
          // Write while no backup is running. The next backup run must fetch these writes and their
          // timestamps from the restarted master.
          write(master, epoch == EPOCHS - 1 ? 0 : 2);
        }
        master.close();
        master = next == null ? new LiveServer(data) : next;
      }
      assertThat(Timeline.of(backup).branches()).hasSize(1 + EPOCHS / 2);
      assertThat(CommandLineRun.of("aof", "verify", backup).status()).isZero();
      List<Long> chosen = new ArrayList<>(seconds.keySet());
      Collections.shuffle(chosen, random);
      for (long second : chosen.subList(0, 20)) {
        requireRestored(backup, second, master);
      }
    } finally {
      master.close();
    }
  }

  /**
   * Writes more than the backup's size limit, and waits until the first base snapshot is pruned.
   */
  private static void overflow(LiveServer master, RunningBackup running, Path backup)
      throws IOException {
    for (int i = 0; i < 40; i++) {
      master.client().set("filler", "x".repeat(100_000));
    }
    master.client().del("filler");
    Awaitility.await()
        .atMost(Duration.ofSeconds(90))
        .ignoreExceptions()
        .until(() ->
            new DirectoryLocation(backup).bytes() < 3 << 20
                && Timeline.of(backup).newest().start() > 1 << 20);
    running.awaitCaughtUp();
  }

  /**
   * Starts a replica, promotes it and returns it. After the promotion, sends further writes to the
   * old master, to simulate a failover that loses writes.
   */
  private LiveServer diverge(LiveServer master, Path data) throws Exception {
    LiveServer replica =
        new LiveServer(data, "--replicaof", "127.0.0.1", Integer.toString(master.port()));
    Awaitility.await()
        .atMost(Duration.ofSeconds(40))
        .ignoreExceptions()
        .until(() ->
            replica.client().info("replication").contains("master_link_status:up")
                && contentOf(replica.client()).equals(model));
    replica.client().replicaofNoOne();
    Map<String, String> shared = new HashMap<>(model);
    write(master, 2);
    model = shared;
    return replica;
  }

  /** Writes from two connections for {@code count} seconds. */
  private void write(LiveServer master, int count) {
    long end = System.currentTimeMillis() / 1000 + count;
    try (Jedis second = master.connect()) {
      for (long now = System.currentTimeMillis() / 1000;
          now < end;
          now = System.currentTimeMillis() / 1000) {
        Jedis writer = random.nextBoolean() ? master.client() : second;
        String key = "k" + random.nextInt(KEYS);
        String other = "k" + random.nextInt(KEYS);
        if (random.nextInt(4) == 0 && model.containsKey(key)) {
          writer.rename(key, other);
          model.put(other, model.remove(key));
        } else {
          writer.append(key, other);
          model.merge(key, other, String::concat);
        }
        if (System.currentTimeMillis() / 1000 == now) {
          seconds.put(now, new HashMap<>(model));
        } else {
          // The clock moved to the next second during the write. We cannot tell which second the
          // write belongs to, so do not test a restore to the earlier one.
          seconds.remove(now);
        }
        LockSupport.parkNanos(random.nextLong(40_000_000));
      }
    }
  }

  private void requireRestored(Path backup, long second, LiveServer target) throws Exception {
    Map<String, String> expected = seconds.getOrDefault(second, Map.of());
    Path made = root.resolve("restored" + second);
    CommandLineRun whole = CommandLineRun.of("restore", backup, made, "--to", "@" + second);
    assertThat(whole.status()).as("seed %d: %s", SEED, whole.err()).isZero();
    try (LiveServer past = new LiveServer(made)) {
      assertThat(contentOf(past.client())).as("seed %d: %s", SEED, whole.out()).isEqualTo(expected);
    }
    String key = Collections.min(expected.keySet());
    CommandLineRun one =
        CommandLineRun.of(
            "restore",
            backup,
            "--to",
            "@" + second,
            "--key",
            key,
            "--as",
            "one",
            "--into",
            "redis://127.0.0.1:" + target.port());
    assertThat(target.client().get("one"))
        .as("seed %d: %s", SEED, one.err())
        .isEqualTo(expected.get(key));
  }

  private static Map<String, String> contentOf(Jedis client) {
    Map<String, String> content = new HashMap<>();
    client.keys("*").forEach(key -> content.put(key, client.get(key)));
    return content;
  }
}
