package dev.millrace.tools.undo;

import static dev.millrace.tools.undo.Source.outputOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.Waits;
import dev.millrace.tools.aof.ShardList;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an undo from the backup of a cluster, and into a cluster whose slots move. */
@Tag("server")
@Timeout(120)
class UndoClusterTest {
  /** The slot of the hash tag {@code b}, which is on the first node. The second has {@code a}. */
  private static final int SLOT = 3300;

  private static final String ONE_SHARD = "--without-other-shards";

  @TempDir Path backup;
  private final int bus = ServerProcess.freePort();
  private final Source first = node(bus);
  private final Source second = node(ServerProcess.freePort());

  private static Source node(int bus) {
    return new Source("--cluster-enabled", "yes", "--cluster-port", "" + bus);
  }

  @BeforeEach
  void form() {
    first.send("CLUSTER SET-CONFIG-EPOCH 1; CLUSTER ADDSLOTSRANGE 0 4095");
    second.send("CLUSTER SET-CONFIG-EPOCH 2; CLUSTER ADDSLOTSRANGE 4096 16383");
    second.send("CLUSTER MEET 127.0.0.1 " + first.server.port() + " " + bus);
    for (Source node : List.of(first, second)) {
      Waits.until("it is up", () -> assertThat(node.text("CLUSTER INFO")).contains("state:ok"));
    }
  }

  @AfterEach
  void stop() {
    first.close();
    second.close();
  }

  private void beginMove() {
    second.send("CLUSTER SETSLOT " + SLOT + " IMPORTING " + first.text("CLUSTER MYID"));
    first.send("CLUSTER SETSLOT " + SLOT + " MIGRATING " + second.text("CLUSTER MYID"));
  }

  private void move(String... keys) {
    for (String key : keys) {
      first.send("MIGRATE 127.0.0.1 " + second.server.port() + " " + key + " 0 5000");
    }
  }

  private void endMove() {
    String command = "CLUSTER SETSLOT " + SLOT + " NODE " + second.text("CLUSTER MYID");
    second.send(command);
    first.send(command);
  }

  private void backUp() {
    outputOf(CommandLineRun.of("backup", first.address(), backup, "--once"), 0);
  }

  private static long nextSecond() {
    Waits.pause(1050 - System.currentTimeMillis() % 1000);
    return System.currentTimeMillis() / 1000;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void keysShouldBeUndoneWhereverTheyAreWhileTheirSlotMoves(int transaction) throws IOException {
    first.send("MSET {b}stays old {b}moves old {b}written old {b}deleted old");
    first.job("MSET {b}stays bad {b}moves bad {b}written bad {b}new bad; DEL {b}deleted");
    TransactionGate.Action halfAMove =
        () -> {
          beginMove();
          move("{b}moves", "{b}written", "{b}new");
          second.send("ASKING; SET {b}written later");
        };

    try (TransactionGate proxy = new TransactionGate(first.server.port(), transaction, halfAMove)) {
      assertThat(outputOf(first.undo("*", "--into", proxy.address(), ONE_SHARD, "--apply"), 3))
          .contains("keys restored: 3", "keys deleted: 1", "conflict  db 0  {b}written")
          .contains("left out: ");
    }
    move("{b}stays");
    endMove();
    assertThat(second.text("MGET {b}stays {b}moves {b}written {b}deleted {b}new"))
        .isEqualTo("[old, old, later, old, (nil)]");
  }

  @Test
  void oneShardsDirectoryShouldBeRefusedUnlessTheOperatorGoesShardByShard() {
    first.job("SET {b}k bad");
    second.job("SET {a}k bad");
    String into = "--into=" + first.address();

    assertThat(outputOf(first.undo("*", into, "--apply"), 1))
        .contains("nothing was changed", ONE_SHARD);
    assertThat(first.text("GET {b}k")).isEqualTo("bad");
    for (Source shard : List.of(first, second)) {
      assertThat(outputOf(shard.undo("*", into, ONE_SHARD, "--apply"), 0))
          .contains("keys deleted: 1", "left out: the job's commands on all shards but that of /");
      assertThat(shard.text("DBSIZE")).isEqualTo("0");
    }
  }

  @Test
  void aJobOnAllShardsShouldBeUndoneFromTheBackupAlthoughASlotHasMoved() {
    first.send("MSET {b}clean old {b}same old {b}both old {b}bystander old");
    second.send("MSET {a}flushed old");
    backUp();
    long from = nextSecond();
    first.send("MSET {b}clean bad {b}same bad {b}both bad");
    second.send("FLUSHALL");
    beginMove();
    move("{b}clean", "{b}same", "{b}both", "{b}bystander");
    endMove();
    second.send("MSET {b}both worse");
    long to = nextSecond() - 1;
    second.send("SET {b}same bad");
    backUp();
    List<Object> undo = List.of("undo", backup, "*", "--from=@" + from, "--into", first.address());

    assertThat(outputOf(CommandLineRun.of(undo.toArray()), 0)).contains("--from '20");
    CommandLineRun run =
        CommandLineRun.of(
            Stream.concat(undo.stream(), Stream.of("--to=@" + to, "--apply")).toArray());

    assertThat(outputOf(run, 3))
        .contains(
            "keys restored: 2", "{b}same  # written since by SET", "{b}both  # it was also in");
    assertThat(second.text("MGET {b}clean {b}same {b}both {b}bystander"))
        .isEqualTo("[old, bad, worse, old]");
    assertThat(second.text("GET {a}flushed")).isEqualTo("old");
  }

  @Test
  void aMigrationWithoutLabelsShouldNotPassForAnEarlierUndo() {
    backUp();
    long from = nextSecond();
    first.send("SET {b}created 1");
    long to = nextSecond() - 1;
    // These are the commands that a stock server's MIGRATE leaves in the two streams.
    Object payload = Objects.requireNonNull(first.server.client().call("DUMP", "{b}created"));
    beginMove();
    assertThat(second.server.client().text("RESTORE-ASKING", "{b}created", 0, payload))
        .isEqualTo("OK");
    first.send("DEL {b}created");
    endMove();
    backUp();
    String into = "--into=" + first.address();

    CommandLineRun run =
        CommandLineRun.of(
            "undo", backup, "*", "--from=@" + from, "--to=@" + to, into, "--overwrite", "--apply");

    assertThat(outputOf(run, 0)).contains("keys deleted: 1").doesNotContain("left out");
    assertThat(second.text("EXISTS {b}created")).isEqualTo("0");
  }

  @Test
  void aShardThatLeftLongAfterItsBackupEndedShouldStopAnUndoOfThatTime() throws IOException {
    backUp();
    first.send("SET {b}k bad");
    second.send("SET {a}k bad");
    backUp();
    List<ShardList.Shard> shards = new ArrayList<>(ShardList.read(backup));
    String name = shards.removeLast().name();
    long now = System.currentTimeMillis();
    shards.add(new ShardList.Shard(name, 0, now + 60_000, Set.of("node")));
    ShardList.write(backup, shards);

    assertThat(outputOf(CommandLineRun.of("undo", backup, "*"), 1))
        .contains(name + " was not backed up");
    shards.set(1, new ShardList.Shard(name, 0, now, Set.of("node")));
    ShardList.write(backup, shards);
    assertThat(outputOf(CommandLineRun.of("undo", backup, "*"), 0)).contains("keys to delete: 2");
  }

  @Test
  void anImportWithoutLabelsShouldNotCountAsTheCreationOfItsKeys() {
    first.send("SET {b}imported kept");
    backUp();
    long from = nextSecond();
    // A stock server's atomic migration writes the keys by ordinary commands.
    beginMove();
    second.send("ASKING; SET {b}imported kept; SET {a}created bad");
    long to = nextSecond() - 1;
    backUp();

    CommandLineRun run =
        CommandLineRun.of(
            "undo",
            backup,
            "*",
            "--from=@" + from,
            "--to=@" + to,
            "--into",
            first.address(),
            "--apply");

    assertThat(outputOf(run, 3)).contains("keys deleted: 1");
    assertThat(first.text("GET {b}imported")).isEqualTo("kept");
  }
}
