package dev.millrace.engine.simulation.machine;

import dev.millrace.engine.net.Network;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A model of another program, on a host of its own. Its threads switch only where they block, so
 * they need no locks.
 */
public abstract class ModelProcess {
  public final World world;
  public final Host host;
  private @Nullable Program program;

  protected ModelProcess(World world, String name) {
    this.world = world;
    host = world.host(name);
    world.dns().register(host);
  }

  /** Starts the threads of a new process. It must not block. */
  protected abstract void onStart();

  /** Starts the process unless it is running. */
  public final void start() {
    if (program == null) {
      world.trace(host + " starts");
      program = world.newProgram(host.name());
      host.network(new SimulatedNetwork(world, host));
      onStart();
    }
  }

  /** Starts a thread that ends with the process. If it throws, the simulation fails. */
  public final void spawn(World.Task task) {
    if (program != null) {
      var _ = world.spawn(program, "model", task);
    }
  }

  public final Network network() {
    return Objects.requireNonNull(host.network());
  }

  public final boolean isRunning() {
    return program != null;
  }

  public final boolean isResponsive() {
    return program != null && program.frozen == null;
  }

  public final void kill() {
    if (program != null) {
      world.trace(host + " is killed");
      program.end();
      program = null;
      Objects.requireNonNull(host.network()).close();
    }
  }

  public final void freeze() {
    if (program != null) {
      world.scheduler.freeze(program);
    }
  }

  public final void thaw() {
    if (program != null) {
      world.scheduler.thaw(program);
    }
  }
}
