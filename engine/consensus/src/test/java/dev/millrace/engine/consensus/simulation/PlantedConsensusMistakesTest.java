package dev.millrace.engine.consensus.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.scenario.MutatingLoader;
import dev.millrace.engine.simulation.scenario.MutatingLoader.Mutation;
import java.lang.classfile.CodeBuilder;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the random episodes find mistakes in the production classes. */
@Tag("long")
class PlantedConsensusMistakesTest {
  private static final int SEEDS_MAX = 100;

  @SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
  enum Mistake {
    A_REPLACED_NODE_STILL_COUNTS(
        "the leader counts", "group.Roster", "afterStop", code -> code.aload(0).areturn()),
    NO_FOLLOWER_IS_SLOW(
        "the slow", "member.FollowerPace", "isSlow", code -> code.iconst_0().ireturn()),
    THE_FOLLOWERS_FSYNC_IS_SKIPPED(
        "at a reply",
        "ServerHost$ReplicaFollower",
        "durable",
        code -> code.loadConstant(Long.MAX_VALUE).lreturn()),
    READERS_STAY("an idle reader", "LeaderClients", "updateReads", code -> code.return_()),
    A_LEADER_IGNORES_ITS_HUNG_DISK(
        "is dismissed", "member.DiskWatch", "isBad", code -> code.iconst_0().ireturn()),
    A_FOLLOWERS_READ_DOES_NOT_WAIT(
        "at a reply", "member.FollowerReads", "ticketFor", code -> code.lconst_0().lreturn());

    private final String failure;
    private final Mutation mutation;

    Mistake(String failure, String className, String method, Consumer<CodeBuilder> body) {
      this.failure = failure;
      mutation = new Mutation("engine.consensus." + className, method, body);
    }
  }

  /** Runs a seed on the classes of its own loader, and returns its failure. */
  public static final class Runner implements LongFunction<String> {
    @Override
    public String apply(long seed) {
      try {
        Episodes.run(seed);
        return "";
      } catch (AssertionError failure) {
        return String.valueOf(failure.getMessage());
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void theSimulationShouldFindTheMistake(Mistake mistake) throws ReflectiveOperationException {
    LongFunction<?> mutated =
        (LongFunction<?>)
            new MutatingLoader(List.of(mistake.mutation))
                .loadClass(Runner.class.getName())
                .getConstructor()
                .newInstance();
    OptionalLong seed =
        LongStream.range(0, SEEDS_MAX)
            .filter(each -> mutated.apply(each).toString().contains(mistake.failure))
            .findFirst();
    assertThat(seed).as("a seed that finds the mistake").isPresent();
    assertThat(new Runner().apply(seed.getAsLong())).as("that seed without the mistake").isEmpty();
    System.out.println(mistake + ": seed " + seed.getAsLong());
  }
}
