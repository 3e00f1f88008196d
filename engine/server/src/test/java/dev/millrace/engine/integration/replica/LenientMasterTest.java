package dev.millrace.engine.integration.replica;

import static dev.millrace.engine.testing.LaterPeers.REDIS_8;
import static dev.millrace.engine.testing.LaterPeers.VALKEY_9;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.ScriptedMaster;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commands that Millrace rejects from clients, but that a stock master may propagate. */
@Timeout(120)
@Tag("server")
class LenientMasterTest {
  private static final String SOON = "4000000000000";
  private static final String LATE = "5000000000000";

  /**
   * A test case: write commands, a read command, and the expected reply to the read. K in a command
   * is replaced by a unique key.
   *
   * @param writes commands separated by semicolons
   */
  private record Case(LaterPeers master, String writes, String read, String expected) {}

  private static final String HASH = "HSET K a 1 b 2;HPEXPIREAT K " + SOON + " FIELDS 1 a;";
  private static final String TIMES = "HPEXPIRETIME K FIELDS 2 a b";
  private static final List<Case> CASES =
      List.of(
          new Case(VALKEY_9, HASH + "HGETDEL K FIELD 1 a", "HKEYS K", "[b]"),
          new Case(VALKEY_9, HASH + "HPERSIST K FIELD 1 a", TIMES, "[-1, -1]"),
          hash("HPEXPIREAT K " + LATE + " XX GT FIELDS 2 a b", LATE),
          hash("HPEXPIREAT K " + LATE + " LT XX FIELDS 2 a b", SOON),
          hash("HSETEX K KEEPTTL KEEPTTL FIELDS 1 a 3", SOON),
          hash("HSETEX K PXAT " + SOON + " PXAT " + LATE + " FIELDS 1 a 3", LATE),
          hash("HSETEX K PXAT never PXAT " + LATE + " FIELDS 1 a 3", LATE),
          hash("HSETEX K PXAT\0x " + LATE + " FIELDS\0x 1 a 3", LATE),
          new Case(REDIS_8, "MSETEX 1 K v EXAT 1 EXAT 4000000000", "PEXPIRETIME K", SOON),
          new Case(REDIS_8, "MSETEX 1 K v PXAT\0x " + SOON, "PEXPIRETIME K", SOON),
          new Case(REDIS_8, "RPUSH K a b;LSET K 4294967297 c", "LRANGE K 0 -1", "[a, c]"),
          new Case(REDIS_8, "RPUSH K a;LINSERT K BEFORE\0x a b", "LRANGE K 0 -1", "[b, a]"),
          new Case(REDIS_8, "ZADD K 1 a;ZADD K GT\0x 2 a", "ZSCORE K a", "2"),
          new Case(REDIS_8, "SET K v NX\0x", "GET K", "v"));

  private static Case hash(String write, String expiry) {
    return new Case(VALKEY_9, HASH + write, TIMES, "[" + expiry + ", -1]");
  }

  private static Object[] args(String command, Case testCase) {
    return command.replaceAll("\\bK\\b", "key" + CASES.indexOf(testCase)).split(" ", -1);
  }

  private static List<Object[]> writes(List<Case> cases) {
    List<Object[]> writes = new ArrayList<>();
    for (Case testCase : cases) {
      for (String command : testCase.writes.split(";", -1)) {
        writes.add(args(command, testCase));
      }
    }
    writes.add(new Object[] {"SET", "end", "1"});
    return writes;
  }

  private static void awaitEnd(InProcessServer replica) {
    await()
        .until(() ->
            replica.client().wire("EXISTS", "end").startsWith(":1")
                || replica.info("replication").containsKey("repl_stuck"));
    assertThat(replica.info("replication")).doesNotContainKey("repl_stuck_reason");
  }

  private static void assertApplied(RespClient client, List<Case> cases) {
    for (Case testCase : cases) {
      assertThat(client.text(args(testCase.read, testCase)))
          .as(testCase.writes)
          .isEqualTo(testCase.expected);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"7.0", "7.4"})
  void l5_shouldAcceptLenientSyntaxInReplicatedCommands(String version) throws IOException {
    byte[] emptyRdb;
    try (RealRedis redis = RealRedis.start()) {
      redis.client().call("SAVE");
      emptyRdb = Files.readAllBytes(redis.directory().resolve("dump.rdb"));
    }
    try (ScriptedMaster master =
            ScriptedMaster.start(link -> {
              link.handshake();
              link.send("+FULLRESYNC " + "a".repeat(40) + " 0\r\n");
              link.sendDataset(emptyRdb);
              link.send(CommandRunner.encode("SELECT", "0"));
              for (Object[] command : writes(CASES)) {
                link.send(CommandRunner.encode(propagated(command)));
              }
              link.readUntilClosed();
            });
        InProcessServer replica = InProcessServer.start("--redis-version", version)) {
      replica.follow(master.port());
      awaitEnd(replica);
      assertApplied(replica.client(), CASES);

      replica.stop();
      replica.restart();
      assertApplied(replica.client(), CASES);
    }
  }

  /**
   * Returns the command in the form that a stock master sends to its replicas. For MSETEX, the
   * master converts the last expiry option to PXAT and keeps any earlier ones. Other commands are
   * returned unchanged.
   */
  private static Object[] propagated(Object[] command) {
    if (command[0].equals("MSETEX")) {
      command[command.length - 2] = command[command.length - 2].toString().replace("EXAT", "PXAT");
      command[command.length - 1] = SOON;
    }
    return command;
  }

  @Test
  void clientsShouldGetAnErrorForSyntaxThatOnlyAMasterMaySend() {
    try (InProcessServer server = InProcessServer.start("--redis-version", "7.4")) {
      for (Case testCase : CASES.stream().filter(each -> each.master == VALKEY_9).toList()) {
        Object[] call = args(testCase.writes.substring(HASH.length()), testCase);
        assertThat(server.client().wire(call)).as(testCase.writes).startsWith("-ERR");
      }
    }
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource(LaterPeers.class)
  void l5_aReplicaShouldEndUpWithTheSameDataAsItsStockMaster(LaterPeers peer) {
    List<Case> cases = CASES.stream().filter(testCase -> testCase.master == peer).toList();
    try (RealRedis master = peer.start("--repl-diskless-sync-delay", "0");
        InProcessServer replica = InProcessServer.start("--redis-version", "7.4")) {
      replica.follow(master.port());
      Followers.awaitLink(replica);
      writes(cases).forEach(master.client()::text);

      awaitEnd(replica);
      assertApplied(master.client(), cases);
      assertApplied(replica.client(), cases);
    }
  }
}
