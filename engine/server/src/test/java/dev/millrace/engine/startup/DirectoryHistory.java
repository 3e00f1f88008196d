package dev.millrace.engine.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Draws what happens to the directory of a master that leaves {@code appendonly} unset. Every start
 * must serve the newest acknowledged write. It may refuse only after a dump with keys has appeared
 * that no running server could see, and must then start once that dump is moved away.
 */
abstract class DirectoryHistory {
  /** Something that a client, an operator, a job or the machine does. */
  record Event(String name, Action action) {}

  @FunctionalInterface
  interface Action {
    void run() throws Exception;
  }

  final SplittableRandom random;
  final List<Event> whileRunning = new ArrayList<>();
  final List<Event> ends = new ArrayList<>();
  final List<Event> whileDown = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();
  private final List<byte[]> archive = new ArrayList<>();
  private long acknowledged;
  private boolean hasUnseenDump;

  DirectoryHistory(long seed) {
    random = new SplittableRandom(seed);
    whileRunning.add(new Event("write", this::write));
    whileRunning.add(new Event("save", this::save));
    whileRunning.add(new Event("publish", () -> server().client().text("PUBLISH", "news", "x")));
    whileRunning.add(new Event("flush", this::flushAndWrite));
    whileRunning.add(new Event("backup job", this::backUp));
    whileRunning.add(new Event("pause", this::letServerNotice));
    ends.add(new Event("stop", this::stopCleanly));
    ends.add(new Event("turn the AOF off, and stop", this::stopWithoutAof));
    whileDown.add(new Event("nothing", () -> {}));
    whileDown.add(new Event("put a dump back", this::putDumpBack));
    whileDown.add(new Event("upgrade from a release without notes", this::forgetNote));
  }

  abstract Peer server();

  abstract Path directory();

  /** Starts the server. Returns its server log if it refuses. */
  abstract @Nullable String start();

  abstract void stop();

  /** Does what {@code redis-cli --rdb} does. */
  abstract void fetchRdb(Path file) throws Exception;

  /** Waits until the AOF's note names the dump. */
  abstract void awaitNote();

  /** Waits until no snapshot is running. */
  abstract void awaitIdle();

  final Path dump() {
    return directory().resolve("dump.rdb");
  }

  static boolean isIdle(Peer server) {
    return Stream.of("aof_rewrite_in_progress", "aof_rewrite_scheduled", "rdb_bgsave_in_progress")
        .allMatch(field -> server.infoNumber("persistence", field) == 0);
  }

  private Path note() {
    return directory().resolve("appendonlydir/ledger/dump");
  }

  final void unseenDumpAppeared() {
    hasUnseenDump = true;
  }

  /** Call with the server running. */
  final void run(int starts) throws Exception {
    write();
    for (int i = 0; i < starts; i++) {
      for (int events = random.nextInt(5); events > 0; events--) {
        draw(whileRunning);
      }
      draw(ends);
      draw(whileDown);
      startAndCheck();
    }
  }

  private void draw(List<Event> events) throws Exception {
    Event event = events.get(random.nextInt(events.size()));
    trace.add(event.name());
    event.action().run();
  }

  private void startAndCheck() throws IOException {
    trace.add("start");
    String refusal = start();
    if (refusal != null) {
      assertThat(hasUnseenDump).as("may refuse after %s:%n%s", trace, refusal).isTrue();
      assertThat(refusal).contains("cannot tell whether to load");
      Files.delete(dump());
      assertThat(start()).as("the refusal without the dump, after %s", trace).isNull();
    }
    hasUnseenDump = false;
    assertThat(server().client().text("GET", "n"))
        .as("after %s", trace)
        .isEqualTo(Long.toString(acknowledged));
  }

  final void write() {
    assertThat(server().client().text("SET", "n", ++acknowledged)).isEqualTo("OK");
  }

  private void flushAndWrite() {
    server().client().text("FLUSHALL");
    write();
  }

  private void save() throws IOException {
    awaitIdle();
    assertThat(server().client().text("SAVE")).isEqualTo("OK");
    hasUnseenDump = false;
    archive.add(Files.readAllBytes(dump()));
  }

  private void backUp() throws Exception {
    awaitIdle();
    fetchRdb(dump());
    hasUnseenDump = true;
  }

  private void letServerNotice() {
    awaitNote();
    hasUnseenDump = false;
  }

  private void stopCleanly() {
    stop();
    hasUnseenDump = false;
  }

  private void stopWithoutAof() {
    server().client().text("CONFIG", "SET", "appendonly", "no");
    write();
    stopCleanly();
  }

  private void putDumpBack() throws IOException {
    if (!archive.isEmpty()) {
      Files.write(dump(), archive.get(random.nextInt(archive.size())));
      hasUnseenDump = true;
    }
  }

  private void forgetNote() throws IOException {
    Files.deleteIfExists(note());
  }
}
