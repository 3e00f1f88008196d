package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.PastStream;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests time series on real servers, and with the tools. */
@Tag("server")
class TimeSeriesTest {
  private static final String RULE =
      "TS.CREATE raw LABELS a b,TS.CREATE sums LABELS a b,"
          + "TS.CREATERULE raw sums AGGREGATION sum 10,TS.MADD raw 1 1 raw 2 2";

  private static InProcessServer start() {
    return InProcessServer.start("--redis-version", "8.8", "--appendfsync", "always");
  }

  /** Sends requests that are separated by commas, and returns the last reply. */
  private static String send(RespClient client, String requests) {
    String reply = "";
    for (String request : requests.split(",", -1)) {
      reply = client.wire((Object[]) request.split(" ", -1));
    }
    return reply.replaceAll("\\$\\d+\r\n", "").replace("\r\n", " ").strip();
  }

  @Test
  void l5_aDestinationShouldBeTheSameOnAReplicaAndAfterARestoreOfItsKeyAlone() {
    try (InProcessServer master = start();
        InProcessServer replica = start()) {
      send(master.client(), RULE);
      send(replica.client(), "TS.CREATE former LABELS a b");
      replica.follow(master.port());
      Followers.awaitLink(replica);
      send(
          master.client(),
          "RENAME raw renamed,TS.MADD renamed 11 1 renamed 3 4,RENAME sums totals");
      Followers.awaitOffset(master, replica);
      assertThat(replica.digest()).isEqualTo(master.digest());
      assertThat(send(replica.client(), "TS.QUERYINDEX a=b")).isEqualTo("*2 renamed totals");
      replica.stop();

      Path data = replica.directory();
      CommandLineRun restore =
          CommandLineRun.of(
              "restore",
              data,
              "--key",
              "totals",
              "--as",
              "restored",
              "--into",
              "redis://127.0.0.1:" + master.port());
      assertThat(send(master.client(), "TS.RANGE restored - +"))
          .as(restore.err())
          .isEqualTo("*1 *2 :0 +7");
      assertThat(CommandLineRun.of("history", data, "totals").err())
          .contains("the commands on renamed also write this key");
      assertThat(CommandLineRun.of("history", data, "renamed").status()).isZero();
      assertThat(CommandLineRun.of("aof", "keys", data).out())
          .contains("type        expires", "timeseries  -");
    }
  }

  @Test
  void aRestoreShouldNameTheRulesThatItDropsOrSplits() {
    try (InProcessServer server = start()) {
      send(
          server.client(),
          RULE + ",TS.CREATE ended,TS.CREATERULE raw ended AGGREGATION max 5,DEL ended");
      server.stop();
      assertThat(restore(server, "--key=raw", "--key=sums"))
          .contains("db 0  raw")
          .doesNotContain("rule");
      assertThat(restore(server, "--key=raw")).contains("'raw' with 'sums', which is not restored");
      assertThat(restore(server, "--key=sums"))
          .contains("'sums' with 'raw', which is not restored");
      assertThat(restore(server, "--key=raw", "--as=old")).contains("The copy 'old' has no rule");
      assertThat(restore(server, "--keys=*", "--prefix=o:"))
          .contains("'raw' with 'sums'. The copy 'o:raw'", "'sums' with 'raw'. The copy 'o:sums'");
    }
  }

  private static String restore(InProcessServer server, String... options) {
    List<Object> line = new ArrayList<>(List.of("restore", server.directory(), "--dry-run"));
    line.addAll(List.of(options));
    return CommandLineRun.of(line.toArray()).out();
  }

  @Test
  void seriesAndSketchesShouldHaveTheSpeedCategoriesOfRedisExceptForBloomFilters() {
    try (InProcessServer server = start()) {
      String added = "(ts|cf|cms|topk|tdigest)\\..*";
      assertThat(send(server.client(), "ACL CAT slow").split(" ", -1))
          .contains("bf.add", "bf.reserve")
          .noneMatch(name -> name.matches(added));
      assertThat(send(server.client(), "ACL CAT fast").split(" ", -1))
          .contains("bf.exists")
          .filteredOn(name -> name.matches(added))
          .containsExactlyInAnyOrder(
              """
              cf.info cf.reserve cms.info cms.initbydim cms.initbyprob tdigest.byrank
              tdigest.byrevrank tdigest.cdf tdigest.create tdigest.info tdigest.max tdigest.min
              tdigest.quantile tdigest.rank tdigest.reset tdigest.revrank topk.info topk.reserve
              ts.create ts.deleterule ts.get ts.info
              """
                  .strip()
                  .split("\\s", -1));
    }
  }

  @Test
  void keysThatACommandDoesNotNameShouldCountForWatchAndAcls() {
    try (InProcessServer server = start();
        RespClient user = RespClient.connect(server.port())) {
      send(server.client(), RULE + ",ACL SETUSER u on nopass +@timeseries ~raw,WATCH sums");
      assertThat(send(user, "AUTH u x,TS.ADD raw 11 1")).isEqualTo(":11");
      assertThat(send(server.client(), "MULTI,EXEC")).isEqualTo("*-1");
      assertThat(send(user, "TS.MGET FILTER a=b")).startsWith("-NOPERM TSDB");
      assertThat(send(user, "TS.DELETERULE raw sums")).startsWith("-NOPERM");
      send(server.client(), "ACL SETUSER u %R~sums");
      assertThat(send(user, "TS.MGET FILTER a=b")).endsWith("sums *0 *2 :0 +3");
    }
  }

  @Test
  void anIncrementWithoutATimeShouldBeReplayedAtItsRecordedTime() throws IOException {
    try (PastKeys untimed = replay("TS.INCRBY k 5", "TS.INCRBY k 5");
        PastKeys timed = replay("TS.ADD k 1000 5", "TS.ADD k 2000 10")) {
      List<PastKeys.PastKey> keys = new ArrayList<>();
      untimed.forEach(keys::add);
      timed.forEach(keys::add);
      assertThat(keys.get(0).hasSameValue(keys.get(1))).isTrue();
    }
  }

  /** Rebuilds the key k from commands that were written one second and 100 bytes apart. */
  private static PastKeys replay(String... commands) throws IOException {
    PastStream stream =
        new PastStream() {
          @Override
          public @Nullable Path baseFile() {
            return null;
          }

          @Override
          public int parts() {
            return commands.length;
          }

          @Override
          public void read(int part, ReplayTarget target) throws IOException {
            try (Arena arena = Arena.ofShared()) {
              target.replay(
                  100L * part,
                  arena.allocateFrom(
                      ValueLayout.JAVA_BYTE,
                      CommandRunner.encode((Object[]) commands[part].split(" ", -1))));
            }
          }

          @Override
          public List<TimeMark> around(long offset) {
            long next = Math.ceilDiv(offset, 100);
            return Stream.of(next - 1, next)
                .map(second -> new TimeMark(100 * second, 1000 * second, TimeMark.Origin.RECEIPT))
                .toList();
          }
        };
    return PastKeys.load(stream, new KeySelection(new byte[] {'k'}, List.of()));
  }
}
