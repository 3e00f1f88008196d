package dev.millrace.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.within;

import dev.millrace.bench.load.LoadGenerator.Io;
import dev.millrace.bench.load.Traffic.Security;
import dev.millrace.bench.servers.CCompiler;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the load generator, which is written in C, against a real Redis. */
@Tag("server")
@Tag("long")
class LoadGeneratorTest {
  private static final int KEYS = 100;
  private static final long MILLISECOND = 1_000_000;

  @AutoClose
  private final MeasuredServer server =
      new MeasuredServer(
          Contender.redis("Redis", "redis-server"), List.of(), Durability.OFF.directives());

  @AutoClose private final PlainClient client = new PlainClient(server.port());

  LoadGeneratorTest() throws Exception {}

  @ParameterizedTest
  @EnumSource(Io.class)
  void requestCountsShouldMatchServerStatistics(Io io) throws Exception {
    try (LoadGenerator generator = new LoadGenerator("cc", io, false)) {
      Path keys = generator.drawKeys(KEYS, KeyDraw.uniform(KEYS, new SplittableRandom(1)));
      for (int valueBytes : new int[] {0, 5, 64, 20_000}) {
        // Redis 7.0 has no JSON commands, and a WAIT would block.
        for (Form form : EnumSet.complementOf(EnumSet.range(Form.JSON_SET, Form.SET_WAIT))) {
          generator.fill(server.port(), KEYS, valueBytes);
          Traffic traffic = new Traffic(form, 3, 2, valueBytes, Security.PLAIN);
          try (Load load = generator.connect(server.port(), traffic, keys)) {
            long before = client.info("stats", "total_commands_processed");

            long requests =
                load.run(Long.MAX_VALUE, 12).requests() + load.run(Long.MAX_VALUE, 5).requests();

            assertThat(requests).isEqualTo(12 + 6);
            assertThat(client.info("stats", "total_commands_processed"))
                .isEqualTo(before + 1 + requests);
          }
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Io.class)
  void shouldGenerateSeededPoissonArrivals(Io io) throws Exception {
    try (LoadGenerator generator = new LoadGenerator("cc", io, false);
        NativeLoad load = mix(generator)) {
      long before = client.info("stats", "total_commands_processed");

      long[] counts = new long[100];
      for (int seed = 0; seed < counts.length; seed++) {
        Run run = load.runAtRate(10 * MILLISECOND, 10_000, seed);
        assertThat(run.nanos()).isGreaterThanOrEqualTo(10 * MILLISECOND);
        counts[seed] = run.requests();
      }

      long sum = LongStream.of(counts).sum();
      assertThat(client.info("stats", "total_commands_processed")).isEqualTo(before + 1 + sum);
      // The mean and the variance of a Poisson distribution are equal.
      assertThat(sum / 100.0).isBetween(96.0, 104.0);
      assertThat(LongStream.of(counts).map(n -> (n - 100) * (n - 100)).sum() / 100.0)
          .isBetween(60.0, 150.0);
      assertThat(load.runAtRate(10 * MILLISECOND, 10_000, 0).requests()).isEqualTo(counts[0]);
    }
  }

  @ParameterizedTest
  @EnumSource(Io.class)
  void shouldMeasureLatencyFromTheScheduledSendTime(Io io) throws Exception {
    try (LoadGenerator generator = new LoadGenerator("cc", io, false);
        NativeLoad load = mix(generator)) {
      client.call("CLIENT PAUSE 1500");

      // Schedule 2,000 requests within one second. The paused server does not reply, and the three
      // clients can have only 192 requests in flight in total. So they send the rest late, and that
      // delay must count as latency.
      Run run = load.runAtRate(1000 * MILLISECOND, 2000, 1);

      double endMicros = run.nanos() / 1e3;
      assertThat(run.latency().p50()).isCloseTo(endMicros - 500_000, within(100_000.0));
      assertThat(run.latency().p99()).isCloseTo(endMicros, within(100_000.0));
      assertThat(run.latency().p999()).isGreaterThanOrEqualTo(run.latency().p99());
      assertThat(run.sendDelay().p50()).isGreaterThan(500_000);
    }
  }

  @Test
  void shouldVerifyRepliesInOpenLoopMode() throws Exception {
    try (LoadGenerator generator = new LoadGenerator("cc", Io.IO_URING, false);
        NativeLoad load = mix(generator)) {
      client.fill(KEYS, 64);

      assertThatIOException()
          .isThrownBy(() -> load.runAtRate(100 * MILLISECOND, 1000, 1))
          .withMessageStartingWith("wrong reply: not the value of key");
    }
  }

  private NativeLoad mix(LoadGenerator generator) throws Exception {
    generator.fill(server.port(), KEYS, 64);
    return generator.connect(
        server.port(),
        new Traffic(Form.MIX, 3, 1, 64, Security.PLAIN),
        generator.drawKeys(KEYS, KeyDraw.uniform(KEYS, new SplittableRandom(1))));
  }

  @Test
  void shouldFailOnAnyUnexpectedReply() throws Exception {
    try (LoadGenerator generator = new LoadGenerator("cc", Io.IO_URING, false)) {
      Path keys = generator.drawKeys(1, () -> 7);
      Traffic gets = new Traffic(Form.GET, 1, 1, 12, Security.PLAIN);
      for (String damage :
          List.of(
              "SET %s 000000000008", "SET %s 0000000000077", "DEL %s", "LPUSH %s 000000000007")) {
        client.call(damage.replace("%s", "key:000000000007"));
        try (Load load = generator.connect(server.port(), gets, keys)) {
          assertThatIOException()
              .isThrownBy(() -> load.run(Long.MAX_VALUE, 1))
              .withMessageStartingWith("wrong reply");
        }
      }
    }
  }

  @Test
  void shouldCompileWithoutWarnings(@TempDir Path directory) throws Exception {
    Path program = directory.resolve("load");

    new CCompiler("cc", "run this test", "gcc libc6-dev libssl-dev")
        .compile(
            LoadGenerator.class,
            LoadGenerator.SOURCES,
            program,
            List.of("-Wall", "-Wextra", "-Werror", "-lm", "-DWITH_TLS", "-lssl", "-lcrypto"));

    assertThat(program).isExecutable();
  }
}
