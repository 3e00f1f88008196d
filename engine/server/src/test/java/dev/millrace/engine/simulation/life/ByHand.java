package dev.millrace.engine.simulation.life;

import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.util.List;

/** Servers whose operator fails over with FAILOVER and REPLICAOF. */
public final class ByHand implements Deployment {
  private final Operator operator;

  public ByHand(World world) {
    operator = new Operator(world);
  }

  @Override
  public List<String> directives() {
    return List.of();
  }

  @Override
  public void create(Service master) {}

  @Override
  public void add(Service node, Service master) throws Exception {
    operator.attach(node, master);
  }

  @Override
  public List<Service> arbiters() {
    return List.of();
  }

  @Override
  public void handOver(Service master, Service successor) throws Exception {
    operator.order(master, "FAILOVER TO " + successor.host.address() + " " + Host.PORT);
  }

  @Override
  public void assignRoles(Service master, List<Service> replicas) throws Exception {
    operator.order(master, "REPLICAOF NO ONE");
    operator.order(master, "CONFIG REWRITE");
    for (Service replica : replicas) {
      operator.attach(replica, master);
    }
  }

  @Override
  public boolean agreesOn(Service master, List<Service> replicas) {
    return true;
  }
}
