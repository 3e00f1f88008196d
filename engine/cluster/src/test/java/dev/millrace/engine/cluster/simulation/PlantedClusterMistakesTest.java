package dev.millrace.engine.cluster.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.scenario.MutatingLoader;
import dev.millrace.engine.simulation.scenario.MutatingLoader.Mutation;
import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Replaces one method of the cluster plugin at a time, and requires that a seed finds it. */
@Tag("long")
class PlantedClusterMistakesTest {
  private static final int SEEDS = 20;
  private static final String STATE = "dev.millrace.engine.cluster.state.";

  /** The scenario that exposes a mistake, a part of its failure, and the replaced method. */
  @SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
  enum Mistake {
    SENDS_BEFORE_SAVING(
        Scenario.CRASHING_VOTERS,
        "vote that is not on its disk",
        "state.DurableState#whenSaved",
        code ->
            code.aload(1)
                .invokeinterface(ClassDesc.of("java.lang.Runnable"), "run", ConstantDescs.MTD_void)
                .return_()),
    NEVER_SAVES(
        Scenario.MIGRATIONS,
        "not on its disk",
        "NodeFile#write",
        code -> code.aconst_null().areturn()),
    VOTES_FOR_ALL(
        Scenario.CRASHING_VOTERS,
        "votes twice",
        "state.Votes#refusal",
        code -> code.aconst_null().areturn()),
    MINORITY_ELECTS(
        Scenario.CRASHING_VOTERS,
        "is elected by",
        "state.ClusterView#majority",
        code -> code.iconst_1().ireturn()),
    IGNORES_EQUAL_EPOCHS(
        Scenario.RESTORED_SHARD,
        "has the same epoch",
        "state.EpochCollision#onCollision",
        CodeBuilder::return_),
    ACCEPTS_STALE_CLAIMS(
        Scenario.EPOCH_COLLISION,
        "still, after",
        "state.Claims#sendUpdates",
        PlantedClusterMistakesTest::acceptClaim),
    WRITES_DURING_HANDOVER(
        Scenario.HANDOVER,
        "in a coordinated failover",
        "ServerHost#holdWrites",
        CodeBuilder::return_),
    DOES_NOT_CATCH_UP(
        Scenario.HANDOVER,
        "in a coordinated failover",
        "state.Handover#isCaughtUp",
        code -> code.iconst_1().ireturn()),
    IMPORTS_WITHOUT_FENCE(
        Scenario.IMPORTS,
        "that were safe",
        "migration.SourceControl#reserve",
        CodeBuilder::return_),
    IMPORTS_WITHOUT_PAUSE(
        Scenario.IMPORTS,
        "that were safe",
        "state.Handoffs#isPaused",
        code -> code.iconst_0().ireturn()),
    IMPORTS_WITHOUT_REPLICAS(
        Scenario.IMPORTS_WITH_REPLICAS,
        "that were safe",
        "state.Handoffs#isReplicated",
        code -> code.iconst_1().ireturn());

    private final Scenario scenario;
    private final String failure;
    private final Mutation mutation;

    Mistake(Scenario scenario, String failure, String method, Consumer<CodeBuilder> body) {
      this.scenario = scenario;
      this.failure = failure;
      String[] names = method.split("#", -1);
      mutation = new Mutation("engine.cluster." + names[0], names[1], body);
    }
  }

  /** {@code if (node.isMaster()) onClaim(node, Long.MAX_VALUE, claimed);} */
  private static void acceptClaim(CodeBuilder code) {
    ClassDesc node = ClassDesc.of(STATE + "Node");
    MethodTypeDesc onClaim =
        MethodTypeDesc.of(
            ConstantDescs.CD_void, node, ConstantDescs.CD_long, ClassDesc.of("java.util.BitSet"));
    code.aload(1)
        .invokevirtual(node, "isMaster", MethodTypeDesc.of(ConstantDescs.CD_boolean))
        .ifThen(then ->
            then.aload(0)
                .aload(1)
                .loadConstant(Long.MAX_VALUE)
                .aload(4)
                .invokevirtual(ClassDesc.of(STATE + "Claims"), "onClaim", onClaim))
        .return_();
  }

  @ParameterizedTest
  @EnumSource
  void aSeedShouldFindTheMistake(Mistake mistake) throws ReflectiveOperationException {
    Class<?> scenarios =
        new MutatingLoader(List.of(mistake.mutation)).loadClass(Scenario.class.getName());
    LongFunction<?> mutated =
        (LongFunction<?>) scenarios.getField(mistake.scenario.name()).get(null);
    OptionalLong seed =
        LongStream.range(0, SEEDS)
            .filter(each -> failureOf(mutated, each).contains(mistake.failure))
            .findFirst();
    assertThat(seed).as("a seed that finds the mistake").isPresent();
    assertThat(failureOf(mistake.scenario, seed.getAsLong()))
        .as("that seed without the mistake")
        .isEmpty();
    System.out.println(mistake + ": seed " + seed.getAsLong());
  }

  private static String failureOf(LongFunction<?> scenario, long seed) {
    try {
      var _ = scenario.apply(seed);
      return "";
    } catch (AssertionError failure) {
      return String.valueOf(failure.getMessage()).lines().findFirst().orElseThrow();
    }
  }
}
