package dev.millrace.engine.simulation.machine;

import dev.millrace.engine.net.BindName;
import dev.millrace.engine.testing.ScriptedMaster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Runs a {@link ScriptedMaster} on a host of its own, for a {@link Simulated} test. */
public final class SimulatedMaster {
  private SimulatedMaster() {}

  public static ScriptedMaster start(ScriptedMaster.Script... scripts) {
    World world = World.current();
    Host host = world.host();
    Program program = world.newProgram(host.name());
    SimulatedNetwork network = new SimulatedNetwork(world, host);
    host.network(network);
    try {
      return new ScriptedMaster(
          host.address(),
          network.listen(new BindName("*", List.of()), Host.PORT),
          task -> world.scheduler.newThread(program, "scripted", task),
          scripts);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
