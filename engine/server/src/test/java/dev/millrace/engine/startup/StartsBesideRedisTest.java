package dev.millrace.engine.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.rdb.DumpIdentity;
import dev.millrace.engine.persistence.rdb.DumpNote;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A {@link DirectoryHistory} of real processes, with {@code redis-server} and {@code redis-cli}.
 */
@Tag("server")
class StartsBesideRedisTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("millrace.histories", 2));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyStartShouldServeTheNewestWriteUnlessTheFilesCannotTell(long seed) throws Exception {
    try (LiveServer server = LiveServer.start("--repl-diskless-sync-delay", "0")) {
      new History(seed, server).run(8);
    }
  }

  private static final class History extends DirectoryHistory {
    private final LiveServer server;

    History(long seed, LiveServer server) {
      super(seed);
      this.server = server;
      ends.add(new Event("crash", server::kill));
      whileDown.add(new Event("Redis runs once", this::runRedis));
    }

    private void runRedis() {
      try (RealRedis redis = RealRedis.startIn(directory())) {
        if (!redis.client().text("DBSIZE").equals("0")) {
          unseenDumpAppeared();
        }
        assertThat(redis.client().text("SAVE")).isEqualTo("OK");
      }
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
      int earlier = server.log().length();
      try {
        server.restart();
        await().atMost(TIMEOUT).until(() -> server.infoNumber("persistence", "loading") == 0);
        return null;
      } catch (IllegalStateException refused) {
        server.awaitExit();
        return server.log().substring(earlier);
      }
    }

    @Override
    void stop() {
      server.stop();
    }

    @Override
    void fetchRdb(Path file) throws IOException, InterruptedException {
      String port = Integer.toString(server.port());
      Process job =
          new ProcessBuilder("redis-cli", "-h", "127.0.0.1", "-p", port, "--rdb", file.toString())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      assertThat(job.waitFor()).isZero();
    }

    @Override
    void awaitNote() {
      await()
          .atMost(TIMEOUT)
          .until(() ->
              !Files.exists(dump())
                  || DumpNote.readAll(server.logDirectory(), dump())
                      .contains(DumpIdentity.of(RdbAux.of(dump(), new Config()))));
    }

    @Override
    void awaitIdle() {
      await().atMost(TIMEOUT).pollInSameThread().until(() -> isIdle(server));
    }
  }
}
