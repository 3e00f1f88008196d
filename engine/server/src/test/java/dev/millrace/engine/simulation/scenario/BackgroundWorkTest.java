package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LONG;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks on whole servers that garbage is bounded, and that each task gets its share. */
@Tag("slow")
class BackgroundWorkTest {
  private static final int KEYS = 100_000;
  private static final long SLOW_COMMAND_MICROS = 12_000;
  private static final int MEMBERS = 256;
  private static final int MEMBER_BYTES = 8000;

  /** A background task, and its share of the executor's time. */
  enum Job {
    AWAITED_SNAPSHOT(0.5),
    ROUTINE_SNAPSHOT(1.0 / 16),
    EXPIRY(0.25),
    EVICTION(0.5),
    FREEING(0.25),
    DEFRAGMENTATION(0.4);

    final double share;

    Job(double share) {
      this.share = share;
    }

    /** Returns the command that gives the task work. */
    String prepare(RespClient client) {
      return switch (this) {
        case AWAITED_SNAPSHOT -> "CONFIG SET appendonly yes";
        case ROUTINE_SNAPSHOT -> "BGSAVE";
        case EXPIRY -> {
          client.text("DEBUG", "SET-ACTIVE-EXPIRE", 0);
          forEachKey(client, 1, "redis.call('pexpire', key, 1)");
          yield "DEBUG SET-ACTIVE-EXPIRE 1";
        }
        case EVICTION -> "CONFIG SET maxmemory-policy allkeys-random maxmemory 1";
        case FREEING -> "FLUSHALL ASYNC";
        case DEFRAGMENTATION -> {
          forEachKey(client, 2, "redis.call('del', key)");
          yield "CONFIG SET activedefrag yes active-defrag-cycle-min 40 active-defrag-cycle-max 40";
        }
      };
    }

    boolean hasWork(String info) {
      return switch (this) {
        case AWAITED_SNAPSHOT, ROUTINE_SNAPSHOT ->
            number(info, "aof_rewrite_in_progress") + number(info, "rdb_bgsave_in_progress") > 0
                && number(info, "current_save_keys_processed") < KEYS;
        case EXPIRY -> number(info, "expired_keys") > 0 && number(info, "expired_keys") < KEYS;
        case EVICTION -> number(info, "evicted_keys") < KEYS;
        case FREEING -> number(info, "lazyfree_pending_objects") > 0;
        case DEFRAGMENTATION -> number(info, "active_defrag_running") > 0;
      };
    }
  }

  private static void forEachKey(RespClient client, int step, String lua) {
    client.text(
        "EVAL",
        "for i = 0, %d, %d do local key = 'key:' .. i %s end".formatted(KEYS - 1, step, lua),
        0);
  }

  private static long number(String info, String field) {
    Matcher matcher = Pattern.compile("(?m)^" + field + ":(\\d+)").matcher(info);
    assertThat(matcher.find()).as(field).isTrue();
    return Long.parseLong(matcher.group(1));
  }

  @ParameterizedTest
  @EnumSource
  @Simulated
  void aTaskShouldGetItsShareBesideAPipelineOfSlowCommands(Job job) {
    SimulatedServer server =
        SimulatedServer.start("appendonly no", "activedefrag no", "active-defrag-ignore-bytes 1");
    RespClient client = server.client();
    client.text("DEBUG", "POPULATE", KEYS);
    String slowCommands = "INFO\r\nDEBUG SLEEP " + SLOW_COMMAND_MICROS / 1e6 + "\r\n";
    client.sendRaw((job.prepare(client) + "\r\n" + slowCommands.repeat(500)).getBytes(US_ASCII));
    client.read();

    Iterator<String> infos =
        Stream.generate(() -> RespClient.render(client.read()))
            .filter(reply -> !reply.equals("OK"))
            .dropWhile(info -> !job.hasWork(info))
            .iterator();
    String first = infos.next();
    String last = first;
    while (job.hasWork(last)) {
      last = infos.next();
    }

    long all = number(last, "eventloop_duration_sum") - number(first, "eventloop_duration_sum");
    long commands =
        number(last, "eventloop_duration_cmd_sum") - number(first, "eventloop_duration_cmd_sum");
    // A task may need one round to start, and two commands only overlap its work.
    assertThat((double) (all - commands))
        .isGreaterThan(0.9 * job.share * (double) (all - 3 * SLOW_COMMAND_MICROS));
  }

  @Test
  @Simulated
  void slowPipelinesShouldKeepTheirOrderAndNotHideAReplicasAcknowledgements() {
    SimulatedServer master = SimulatedServer.start("repl-timeout 3", "repl-ping-replica-period 1");
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    List<RespClient> clients = Stream.generate(master::connect).limit(3).toList();
    for (RespClient client : clients) {
      client.sendRaw("DEBUG SLEEP 0.02\r\nINCR n\r\n".repeat(300).getBytes(US_ASCII));
    }
    for (RespClient client : clients) {
      assertThat(Stream.generate(client::read).limit(600).filter(Long.class::isInstance).toList())
          .hasSize(300)
          .isSortedAccordingTo(Comparator.comparingLong(reply -> (Long) reply));
    }
    assertThat(master.log()).doesNotContainIgnoringCase("timedout").doesNotContain("timed out");
    assertThat(master.infoNumber("stats", "sync_partial_ok")).isZero();
  }

  @Test
  @Simulated
  void l7_garbageShouldBeBoundedOnAMasterOnAReplicaInARollbackAndAtAStart() {
    Map<String, Long> afterFew = mappedBytesByStage(3);
    mappedBytesByStage(60)
        .forEach((stage, bytes) ->
            assertThat(afterFew)
                .extractingByKey(stage, LONG)
                .as(stage)
                .isGreaterThan(bytes - 20L * MEMBERS * MEMBER_BYTES));
  }

  private static Map<String, Long> mappedBytesByStage(int rebuilds) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    for (int i = 0; i < MEMBERS; i++) {
      master.client().text("ZADD", "scores", i, i + "m".repeat(MEMBER_BYTES));
    }
    // One transaction, so that no background task can help.
    master.client().text("MULTI");
    for (int i = 0; i < rebuilds; i++) {
      master.client().text("ZUNIONSTORE", "ranking", 1, "scores");
    }
    master.client().text("EXEC");
    replica.awaitEqual(master);
    Map<String, Long> bytes = new LinkedHashMap<>();
    bytes.put("the master", master.mappedBytesMax());
    bytes.put("the replica", replica.mappedBytesMax());

    replica.client().text("REPLICAOF", "NO", "ONE");
    master.client().text("SET", "discarded", "write");
    master.follow(replica);
    master.awaitEqual(replica);
    eventually(() -> master.info("everything").containsKey("last_rollback_offset"));
    bytes.put("a rollback", master.mappedBytesMax());

    replica.stop();
    replica.restart();
    master.awaitEqual(replica);
    bytes.put("a start", replica.mappedBytesMax());
    return bytes;
  }
}
