package dev.millrace.engine.sentinel;

import dev.millrace.engine.simulation.failover.FailoverMechanism;
import dev.millrace.engine.simulation.failover.FailoverSimulation;
import dev.millrace.engine.simulation.failover.Incident;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import dev.millrace.engine.simulation.scenario.MutatingLoader.Mutation;
import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the Sentinel plugin and real servers through failovers in virtual time. */
@Tag("slow")
public final class SentinelSimulationTest extends FailoverSimulation {
  /** {@code return following.age() != Age.STALE;} */
  private static final Consumer<CodeBuilder> IS_NOT_STALE =
      code -> {
        ClassDesc following = ClassDesc.of("dev.millrace.engine.sentinel.watch.Following");
        ClassDesc age = following.nested("Age");
        code.aload(0).invokevirtual(following, "age", MethodTypeDesc.of(age));
        code.getstatic(age, "STALE", age);
        code.invokevirtual(age, "equals", MethodTypeDesc.ofDescriptor("(Ljava/lang/Object;)Z"));
        code.iconst_1().ixor().ireturn();
      };

  @Override
  protected FailoverMechanism newMechanism(World world, Draw draw) {
    return new SimulatedSentinels(world, draw);
  }

  @Test
  @Tag("long")
  void shouldFindACatchUpThatDelaysOtherReplicas() throws ReflectiveOperationException {
    assertFinds(
        Incident.CATCH_UP,
        "writes do not resume",
        new Mutation("engine.sentinel.watch.ReplicaReconfiguration", "hasSwitched", IS_NOT_STALE));
  }
}
