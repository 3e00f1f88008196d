package dev.millrace.engine.consensus.simulation;

import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.voter.VoterPlugin;
import dev.millrace.engine.simulation.life.Deployment;
import dev.millrace.engine.simulation.life.Operator;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A {@link ModelVoter}, for nodes that a test installs itself. */
final class SimulatedVoters implements Deployment {
  private static final Layout LAYOUT =
      new Layout(3, Duration.ZERO, false, false, 0, DismissSlow.DEGRADED);

  private final Operator operator;
  private final Service voter;
  private final Promises promises = new Promises(LAYOUT);
  private final ModelVoter register;

  SimulatedVoters(World world) {
    operator = new Operator(world);
    voter = new Service(world, "voter", Mode.VOTER, List.of());
    register = new ModelVoter(world, promises::decided, Sites.addressOf(voter));
    voter.host.plugins(plugin -> plugin instanceof VoterPlugin ? register : plugin);
  }

  @Override
  public List<String> directives() {
    return LAYOUT.directives(Sites.addressOf(voter), "");
  }

  @Override
  public void create(Service master) throws Exception {
    promises.add(master);
    voter.start();
    operator.await(master + " creates the group", () -> agreesOn(master, List.of()));
  }

  @Override
  public void add(Service node, Service master) {
    promises.add(node);
  }

  @Override
  public List<Service> arbiters() {
    return List.of(voter);
  }

  @Override
  public void handOver(Service master, Service successor) throws Exception {
    operator.order(successor, "MILLRACE CONSENSUS TAKEOVER");
  }

  @Override
  public boolean agreesOn(Service master, List<Service> replicas) throws IOException {
    List<Service> nodes = Stream.concat(Stream.of(master), replicas.stream()).toList();
    for (Service node : nodes) {
      if (!Sites.info(node, "consensus_in_sync").equals("1")) {
        return false;
      }
    }
    Group group = register.group();
    return group != null && group.members().size() == nodes.size();
  }
}
