package dev.millrace.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares HOTKEYS with Redis 8.8, with and without cluster mode. Replies must match except for
 * time values.
 */
@Timeout(300)
@Tag("server")
@Tag("long")
class HotKeysDifferentialTest {
  private static final List<String> METRICS =
      cases(
          "METRICS 1 cpu,METRICS 1 NET,metrics 2 NET CPU,METRICS 2 x NET,METRICS 2 CPU NET,"
              + "METRICS 2 cpu CPU,METRICS 2 x x,METRICS 2 NET,METRICS 0,METRICS 3,METRICS,COUNT 1");
  private static final List<String> OPTIONS =
      cases(
          "COUNT 1,COUNT 64,COUNT 65,COUNT 0,COUNT,DURATION 1000000,DURATION 1000001,DURATION 0,"
              + "SAMPLE 1,SAMPLE 2147483647,SAMPLE 2147483648,SAMPLE x,SLOTS 1 3300,SLOTS 3 7 2 1,"
              + "SLOTS 2 1 1,SLOTS 1 16000,SLOTS 1 16384,SLOTS 0,SLOTS 2 1,x");
  private static final List<String> OTHERS =
      cases(
          "HOTKEYS,HOTKEYS x,HOTKEYS START,HOTKEYS RESET,HOTKEYS STOP,HOTKEYS STOP x,HOTKEYS GET x,"
              + "SET b 1,GET b,MGET b b,MSET b 1 b 2,LPUSH b x,PING,SPUBLISH b m,EVAL return 1 b,"
              + "EVAL return 0,EVAL return 5 b,XREAD streams b 0,SORT b STORE b,OBJECT ENCODING b,"
              + "ZUNIONSTORE b 1 b,MSETEX 2 b 1 b 2,INFO hotkeys,COMMAND INFO hotkeys|get hotkeys|start,"
              + "COMMAND INFO hotkeys|stop hotkeys|reset hotkeys|help");

  private static List<String> cases(String text) {
    return List.of(text.split(",", -1));
  }

  @ParameterizedTest
  @CsvSource({"no,2", "no,3", "yes,2", "yes,3"})
  void repliesAndErrorsShouldBeThoseOfRedis(String cluster, int protocol) {
    try (RealRedis redis =
            LaterPeers.REDIS_8.start(
                "--cluster-enabled", cluster, "--cluster-port", "" + ServerProcess.freePort());
        InProcessServer ours =
            InProcessServer.start(
                "--redis-version",
                "8.8",
                "--cluster-enabled",
                cluster,
                "--cluster-port",
                "" + ServerProcess.freePort())) {
      for (RespClient client : List.of(redis.client(), ours.client())) {
        client.wire("HELLO", protocol);
        client.wire("CONFIG", "SET", "cluster-require-full-coverage", "no");
        client.wire("CLUSTER", "ADDSLOTSRANGE", 0, 9000, 16383, 16383);
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> client.wire("SET", "b", 1).startsWith("+OK"));
      }
      SplittableRandom random = new SplittableRandom(protocol);
      for (int round = 0; round < 600; round++) {
        String start =
            "HOTKEYS START " + pick(METRICS, 1, random) + " " + pick(OPTIONS, round % 3, random);
        String other = pick(OTHERS, 1, random);
        for (String line : List.of(start, other, "HOTKEYS GET", "HOTKEYS STOP")) {
          assertThat(reply(ours.client(), line))
              .as("%s; %s: %s", start, other, line)
              .isEqualTo(reply(redis.client(), line));
        }
      }
    }
  }

  private static String pick(List<String> from, int count, SplittableRandom random) {
    return String.join(" ", random.ints(count, 0, from.size()).mapToObj(from::get).toList());
  }

  private static String reply(RespClient client, String line) {
    return client
        .wire((Object[]) line.strip().split(" ", -1))
        .replace("\r\n", " ")
        .replaceAll("(-[um]s |cpu-time):\\d+", "$1")
        // Ignore whether key b is listed by CPU time. Redis leaves a key out of that list if its
        // commands took less than a microsecond.
        .replaceAll("(by-cpu-time-us) (\\*0|\\*2 \\$1 b :\\d+)", "$1");
  }
}
