package dev.millrace.engine.changes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.changes.Node.Change;
import dev.millrace.engine.testing.RespError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that a change stream reader keeps an exact copy of the master across failovers. When the
 * reader's position is no longer valid, the error reply names an entry ID, and the reader resumes
 * from that ID.
 */
@Timeout(180)
@Tag("server")
@Tag("long")
class ReaderThroughFailoversTest {
  private static final Pattern DIVERGED = Pattern.compile("diverged at offset (\\d+).* ID (\\S+)");
  private static final int KEYS = 8;
  private static final int STEPS = 30;

  private final long seed = Long.getLong("millrace.seed", System.nanoTime());
  private final SplittableRandom random = new SplittableRandom(seed);
  private final List<Change> copied = new ArrayList<>();
  private Node master = new Node();
  private Node replica = new Node();
  private String position = "0";
  private int written;
  private int divergences;

  @AfterEach
  void stop() {
    replica.close();
    master.close();
  }

  @Test
  void aReaderShouldKeepAnExactCopyAcrossFailovers() {
    replica.follow(master);
    for (int step = 0; step < STEPS; step++) {
      write(master);
      read(random.nextInt(3));
      switch (step % 5 == 0 ? 0 : random.nextInt(4)) {
        case 0 -> failOver();
        case 1 -> master.restart();
        case 2 -> {
          master.text("CONFIG", "SET", "aof-retention-size", 0);
          master.rewrite();
        }
        default -> requireEqualCopy();
      }
    }
    requireEqualCopy();
    assertThat(divergences).as("seed %d", seed).isPositive();
  }

  /** Uses RPUSH, which is not idempotent, so that a skipped or duplicated change is detected. */
  private void write(Node to) {
    for (int left = 1 + random.nextInt(20); left > 0; left--) {
      String key = "k" + random.nextInt(KEYS);
      if (random.nextInt(30) == 0) {
        to.text("DEL", key);
      }
      to.text("RPUSH", key, written++);
    }
  }

  private void failOver() {
    replica.follow(master);
    replica.promote();
    write(master);
    read(Integer.MAX_VALUE);
    write(replica);
    Node former = master;
    master = replica;
    replica = former;
    replica.follow(master);
    read(1);
  }

  private void read(int batches) {
    for (int batch = 0; batch < batches; batch++) {
      // Any read may fail, because the server deletes old AOF segments in the background.
      Object reply = master.replyToRead(position, 1 + random.nextInt(10));
      if (reply instanceof RespError error) {
        recover(error.text());
        continue;
      }
      List<Change> changes = Node.changes(reply);
      if (changes.isEmpty()) {
        return;
      }
      copied.addAll(changes);
      position = changes.getLast().id();
    }
  }

  private void recover(String error) {
    Matcher diverged = DIVERGED.matcher(error);
    if (diverged.find()) {
      divergences++;
      long offset = Long.parseLong(diverged.group(1));
      boolean snapshotDiverged =
          copied.stream()
              .anyMatch(each -> each.field("snapshot").equals("last") && each.offset() >= offset);
      if (!snapshotDiverged) {
        copied.removeIf(change -> change.offset() >= offset);
        position = diverged.group(2);
        return;
      }
    } else {
      assertThat(error).as("seed %d", seed).containsIgnoringCase("resume from ID 0");
    }
    copied.clear();
    position = "0";
  }

  private void requireEqualCopy() {
    read(Integer.MAX_VALUE);
    Map<String, List<String>> copy = new HashMap<>();
    for (Change change : copied) {
      List<String> command = change.command();
      switch (command.getFirst()) {
        case "DEL" -> copy.remove(command.get(1));
        case "RPUSH" ->
            copy.computeIfAbsent(command.get(1), _ -> new ArrayList<>())
                .addAll(command.subList(2, command.size()));
        default -> assertThat(change.field("snapshot")).isEqualTo("last");
      }
    }
    for (int i = 0; i < KEYS; i++) {
      assertThat(copy.getOrDefault("k" + i, List.of()).toString())
          .as("seed %d, key k%d", seed, i)
          .isEqualTo(master.text("LRANGE", "k" + i, 0, -1));
    }
  }
}
