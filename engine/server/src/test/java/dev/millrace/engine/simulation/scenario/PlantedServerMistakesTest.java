package dev.millrace.engine.simulation.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.millrace.engine.simulation.scenario.MutatingLoader.Mutation;
import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A mutation test of the simulation. It injects past or plausible bugs into the server, and the
 * generic random scenario must detect each of them.
 */
@Tag("server")
class PlantedServerMistakesTest {
  private static final int DEFAULT_SEEDS = ServerSimulationTest.DEFAULT_SEEDS;
  private static final int SEEDS_MAX = 3000;
  private static final Consumer<CodeBuilder> FALSE = code -> code.iconst_0().ireturn();

  private static final Consumer<CodeBuilder> TRUE = code -> code.iconst_1().ireturn();

  private static final Consumer<CodeBuilder> NO_LIMIT =
      code -> code.loadConstant(Long.MAX_VALUE).lreturn();

  private static final Consumer<CodeBuilder> CLIENT_NEVER_WROTE =
      code -> {
        ClassDesc client = ClassDesc.of("dev.millrace.engine.command.Client");
        code.aload(1).invokevirtual(client, "writtenOffset", MethodTypeDesc.ofDescriptor("()J"));
        code.lconst_0().lcmp().iconst_1().ixor().ireturn();
      };

  private static final Consumer<CodeBuilder> CLOSE_REPLICAS =
      code -> {
        ClassDesc owner = ClassDesc.of("dev.millrace.engine.replication.resync.ReplicaLinks");
        code.aload(0).invokevirtual(owner, "closeReplicas", MethodTypeDesc.ofDescriptor("()V"));
        code.return_();
      };

  private static final Consumer<CodeBuilder> NO_CHECKSUM =
      code -> {
        ClassDesc optional = ClassDesc.of(OptionalInt.class.getName());
        code.invokestatic(optional, "empty", MethodTypeDesc.of(optional)).areturn();
      };

  /** {@code Memory.putLong(Entry.inlineAddress(entry), value); return entry} */
  private static final Consumer<CodeBuilder> CHANGE_UNANNOUNCED =
      code -> {
        ClassDesc entry = ClassDesc.of("dev.millrace.engine.keyspace.Entry");
        ClassDesc memory = ClassDesc.of("dev.millrace.engine.memory.Memory");
        code.lload(1).invokestatic(entry, "inlineAddress", MethodTypeDesc.ofDescriptor("(J)J"));
        code.lload(5).invokestatic(memory, "putLong", MethodTypeDesc.ofDescriptor("(JJ)V"));
        code.lload(1).lreturn();
      };

  /**
   * A bug to inject into the server. Each bug specifies the failure message that the simulation
   * must produce, how many seeds to try, and which server methods to replace.
   */
  @SuppressWarnings("ImmutableEnumChecker") // The replacement method bodies are stateless.
  enum Bug {
    EVERYSEC_NEVER_FSYNCS_ON_ITS_TIMER(
        "has not fsynced",
        DEFAULT_SEEDS,
        new Mutation("aof.append.Journal", "isFsyncOverdue", FALSE)),
    WRITERS_DO_NOT_WAIT_FOR_A_LATE_JOURNAL(
        "older than 10 ms",
        DEFAULT_SEEDS,
        new Mutation("engine.persistence.pressure.DiskPressure", "isJournalLate", FALSE)),
    ONLY_WRITERS_WAIT_FOR_THE_FSYNC(
        "shows a value that is not fsynced",
        DEFAULT_SEEDS,
        new Mutation("engine.pipeline.ReplyGate", "maySend", CLIENT_NEVER_WROTE)),
    REPLIES_DO_NOT_WAIT_FOR_THE_AOF(
        "under (auto|yes) before the AOF",
        DEFAULT_SEEDS,
        new Mutation("engine.persistence.lifecycle.AofLifeCycle", "writtenOffset", NO_LIMIT)),
    READS_DO_NOT_WAIT_FOR_THE_AOF(
        "shows a value that a crash would lose",
        DEFAULT_SEEDS,
        new Mutation("engine.pipeline.ReadHold", "mayShow", TRUE)),
    REPLICAS_DO_NOT_WAIT_FOR_THE_AOF(
        "sends a replica what the AOF does not have",
        DEFAULT_SEEDS,
        new Mutation("engine.persistence.lifecycle.AofLifeCycle", "sendableOffset", NO_LIMIT)),
    REPLIES_DO_NOT_WAIT_FOR_REPLICAS(
        "before the replica's socket",
        DEFAULT_SEEDS,
        new Mutation(
            "engine.replication.attached.ReplicaSender", "precedeReplies", CodeBuilder::return_)),
    REPLIES_WAIT_FOR_A_HUNG_DISK_UNDER_NO(
        "holds a reply",
        SEEDS_MAX,
        new Mutation("engine.config.PersistenceSettings", "writesBeforeReply", TRUE)),
    A_DEMOTION_DROPS_THE_END_OF_THE_STREAM(
        "withholds an acknowledged write",
        DEFAULT_SEEDS,
        new Mutation("engine.replication.resync.ReplicaLinks", "finishReplicas", CLOSE_REPLICAS)),
    RECOVERY_IGNORES_TRANSACTIONS(
        "a part of a command or of a transaction",
        DEFAULT_SEEDS,
        new Mutation("engine.recovery.stream.CommandScanner", "isInTransaction", FALSE)),
    THE_APPLIER_ENDS_ITS_TURN_INSIDE_A_TRANSACTION(
        "a part of a transaction|is stuck",
        DEFAULT_SEEDS,
        new Mutation("engine.recovery.stream.StreamApplier", "mayEndTurn", TRUE)),
    RECOVERY_IGNORES_CHECKSUMS(
        "has recovered .* other data than the model",
        DEFAULT_SEEDS,
        new Mutation("aof.integrity.CommandChecksum", "checksumIn", NO_CHECKSUM)),
    A_PROMOTION_IGNORES_LOCAL_WRITES(
        "other data than the model: 5/local",
        DEFAULT_SEEDS,
        new Mutation("engine.keyspace.Keyspace", "hasLocalWrites", FALSE)),
    REDIS_LOADS_A_REPLICA_INTO_THE_WRONG_DATABASE(
        "Redis loads from",
        DEFAULT_SEEDS,
        new Mutation("aof.core.StockBarrier", "beginsWithSelect", TRUE)),
    A_LACK_OF_DESCRIPTORS_REFUSES_WRITES_FOR_GOOD(
        "AOF error on a healthy disk",
        DEFAULT_SEEDS,
        new Mutation("aof.files.FileErrors", "isLackOfDescriptors", FALSE),
        new Mutation("engine.persistence.lifecycle.BaseRequests", "mayRenewFailed", FALSE)),
    A_MASTER_NEVER_FINDS_THE_BASE_TO_RESUME(
        "although it could",
        DEFAULT_SEEDS,
        new Mutation(
            "engine.replication.resync.BaseResumptions",
            "pinned",
            code -> code.aconst_null().areturn())),
    A_MASTER_FORGETS_A_PROVISIONAL_IDENTITY(
        "although it could",
        DEFAULT_SEEDS,
        new Mutation("aof.transfer.BaseFile", "completes", FALSE)),
    A_REPLICA_NEVER_OFFERS_ITS_PARTIAL_BASE(
        "although it could",
        DEFAULT_SEEDS,
        new Mutation(
            "engine.following.link.DatasetReceiver", "offerResumption", CodeBuilder::return_)),
    REPLICAS_ARE_SENT_WHAT_THE_JOURNAL_HAS_NOT_WRITTEN(
        "what the AOF does not have",
        DEFAULT_SEEDS,
        new Mutation("engine.replication.attached.Feeder", "limit", NO_LIMIT)),
    INCR_SKIPS_THE_SNAPSHOT(
        "has saved .* other data than the model",
        DEFAULT_SEEDS,
        new Mutation("engine.keyspace.Database", "changeLong", CHANGE_UNANNOUNCED)),
    A_PUSH_WAKES_NO_CLIENT(
        "leaves a client blocked",
        DEFAULT_SEEDS,
        new Mutation("engine.command.KeyWaiters", "touched", CodeBuilder::return_)),
    WAITAOF_IGNORES_THE_FSYNC(
        "replies to WAITAOF before the fsync",
        DEFAULT_SEEDS,
        new Mutation(
            "engine.replication.attached.WriteWaits$DurableWait", "isLocallyDurable", TRUE)),
    RETENTION_IGNORES_THE_POSITIONS_OF_REPLICAS(
        "deletes .* needs from",
        DEFAULT_SEEDS,
        new Mutation("aof.retention.Retention", "claimedFrom", NO_LIMIT)),
    A_MISSING_SEGMENT_IS_OFFERED_AGAIN_AND_AGAIN(
        "has caught up|its link",
        SEEDS_MAX,
        new Mutation("aof.check.FileChecks", "markBad", CodeBuilder::return_)),
    A_MISSING_BASE_IS_NOT_REPAIRED(
        "has a sound AOF",
        SEEDS_MAX,
        new Mutation("engine.persistence.rewrite.LogRepair", "isPossible", FALSE)),
    A_CRASH_UNDOES_FLUSHALL(
        "has lost the acknowledged write",
        SEEDS_MAX,
        new Mutation(
            "engine.persistence.SaveRequests",
            "flushingAll",
            code -> code.aconst_null().areturn())),
    A_FAILED_SAVE_IS_NOT_RETRIED(
        "is ready|a write is acknowledged",
        SEEDS_MAX,
        new Mutation("engine.persistence.DueSaves", "retry", FALSE));

    private final String failure;
    private final int seeds;
    private final List<Mutation> mutations;

    Bug(String failure, int seeds, Mutation... mutations) {
      this.failure = failure;
      this.seeds = seeds;
      this.mutations = List.of(mutations);
    }
  }

  /**
   * Runs the simulation for one seed. If a {@link MutatingLoader} has loaded this class, the
   * simulation uses the mutated server classes. Returns the first line of the failure message, or
   * an empty string on success.
   */
  public static final class Runner implements LongFunction<String> {
    @Override
    public String apply(long seed) {
      try {
        ServerSimulationTest.run(seed, new Coverage());
        return "";
      } catch (AssertionError failure) {
        return ServerSimulationTest.summary(failure);
      }
    }
  }

  /** The search is in the long tier, so this is what tells CI of a class that has moved. */
  @ParameterizedTest
  @EnumSource
  void everyBugShouldNameMethodsThatExist(Bug bug) {
    assertThatNoException().isThrownBy(() -> new MutatingLoader(bug.mutations));
  }

  /**
   * Each bug gets a JVM of its own. A mutated copy of the classes keeps about 20 MB of heap for
   * good, so this many do not fit into one.
   */
  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void theSimulationShouldDetectTheInjectedBug(Bug bug) throws IOException, InterruptedException {
    List<String> command = LiveServer.program(PlantedServerMistakesTest.class);
    command.add(bug.name());
    Process search = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (InputStream from = search.getInputStream()) {
      String output = new String(from.readAllBytes(), StandardCharsets.UTF_8);

      assertThat(search.waitFor()).as(output).isZero();
      System.out.print(output);
    } finally {
      search.destroyForcibly();
    }
  }

  static void main(String[] arguments) throws ReflectiveOperationException {
    Bug bug = Bug.valueOf(arguments[0]);
    LongFunction<?> mutated =
        (LongFunction<?>)
            new MutatingLoader(bug.mutations)
                .loadClass(Runner.class.getName())
                .getConstructor()
                .newInstance();
    Pattern expected = Pattern.compile(bug.failure);
    OptionalLong seed =
        LongStream.range(0, bug.seeds)
            .filter(each -> expected.matcher(mutated.apply(each).toString()).find())
            .findFirst();
    assertThat(seed).as("a seed that finds the mistake").isPresent();
    assertThat(new Runner().apply(seed.getAsLong())).as("that seed without the mistake").isEmpty();
    System.out.println(bug + ": seed " + seed.getAsLong());
  }
}
