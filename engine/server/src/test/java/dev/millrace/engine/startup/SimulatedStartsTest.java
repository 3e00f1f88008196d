package dev.millrace.engine.startup;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;

import dev.millrace.engine.simulation.machine.Node;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A {@link DirectoryHistory} with power failures and full disks. */
@Tag("slow")
class SimulatedStartsTest {
  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("millrace.histories", 12));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Simulated
  void everyStartShouldServeTheNewestWriteUnlessTheFilesCannotTell(long seed) throws Exception {
    new History(seed).run(10);
  }

  private static final class History extends DirectoryHistory {
    private final SimulatedServer server = SimulatedServer.start("appendfsync always");

    History(long seed) {
      super(seed);
      whileRunning.add(new Event("rewrite", this::rewrite));
      ends.add(new Event("crash", server::kill));
      ends.add(new Event("power failure", this::cutPower));
      ends.add(new Event("power failure in a save", this::cutPowerInSave));
      ends.add(new Event("full disk", this::crashWithFullDisk));
    }

    private void rewrite() {
      awaitIdle();
      server.client().text("BGREWRITEAOF");
      awaitIdle();
    }

    private void cutPower() {
      server.kill();
      server.disk.device().repair();
      server.disk.cutPower(random);
    }

    private void cutPowerInSave() {
      awaitIdle();
      server.disk.device().hangAfter(random.nextInt(14));
      server.client().text("BGSAVE");
      sleepMillis(200);
      cutPower();
    }

    private void crashWithFullDisk() {
      server.disk.fillUpTo(0);
      server.client().text("BGSAVE");
      sleepMillis(random.nextInt(3000));
      server.kill();
      server.disk.freeForeignSpace();
    }

    @Override
    Peer server() {
      return server;
    }

    @Override
    Path directory() {
      return server.directory();
    }

    @Override
    @Nullable String start() {
      Node node = server.launch();
      eventually(() -> !node.isRunning() || node.log().toString().contains("Ready to accept"));
      return node.isRunning() ? null : String.join("\n", node.log());
    }

    @Override
    void stop() {
      server.stop();
    }

    @Override
    void fetchRdb(Path file) throws IOException {
      // A full sync sends the newest base.
      rewrite();
      String aof = server.logDirectory().toString();
      String base = server.disk.list(aof).subMap("base-", "base.").lastKey();
      Files.write(file, server.disk.read(aof, base));
    }

    @Override
    void awaitNote() {
      sleepMillis(2000);
    }

    @Override
    void awaitIdle() {
      eventually(() -> isIdle(server));
    }
  }
}
