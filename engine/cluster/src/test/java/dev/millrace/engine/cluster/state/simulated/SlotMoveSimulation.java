package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Handoffs;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.simulation.Broken;
import dev.millrace.engine.simulation.Writes;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Masters import slots from each other concurrently while clients increment one counter per slot.
 * Every acknowledged increment must return the previous acknowledged value plus one.
 *
 * <p>The handoff, the claims and the bus are the real code. The copy is modelled: the reply to the
 * pause carries the counter. There are no replicas, because a failover may lose writes by design.
 */
final class SlotMoveSimulation implements Observer {
  private static final int MASTERS = 4;
  private static final int SLOT_DISTANCE = 2048;
  private static final int COUNTERS = 8;
  private static final int TROUBLE_MILLIS = 30_000;

  private final long seed;
  private final boolean ignoresPause;
  private final SplittableRandom random;
  private final Network network;
  private final Map<SimulatedNode, long[]> counters = new HashMap<>();
  private final long[] acknowledged = new long[COUNTERS];
  private final BitSet importing = new BitSet();
  private long connections;
  private int completed;

  /**
   * Prepares a run.
   *
   * @param ignoresPause a planted mistake: writes are accepted during a handoff
   */
  SlotMoveSimulation(long seed, boolean ignoresPause) {
    this.seed = seed;
    this.ignoresPause = ignoresPause;
    random = new SplittableRandom(seed);
    network = new Network(random, Mistake.NONE);
    Configuration configuration = Configuration.any(random);
    Writes writes = new Writes();
    for (int i = 0; i < MASTERS; i++) {
      String name = Character.toString('a' + i);
      counters.put(
          new SimulatedNode(network, name, configuration, writes, this), new long[COUNTERS]);
    }
  }

  /** Returns how many imports completed. */
  int run() {
    StateLog log = new StateLog(network);
    try (log) {
      network.nodes.forEach(SimulatedNode::start);
      new User(network, new Promises(new Writes())).create(network.nodes);
      awaitAgreement();
      write();
      for (long end = network.timeline.now() + TROUBLE_MILLIS; network.timeline.now() < end; ) {
        if (random.nextInt(12) == 0) {
          disturb();
        }
        startImport(anyNode(), random.nextInt(COUNTERS));
        network.timeline.pass(random.nextInt(4) == 0 ? random.nextInt(800) : 0);
      }
      network.timeline.pass(15_000);
      awaitAgreement();
      long[] before = acknowledged.clone();
      network.timeline.pass(5_000);
      for (int i = 0; i < COUNTERS; i++) {
        Broken.unless(acknowledged[i] > before[i], "slot %d accepts no writes", slot(i));
      }
      return completed;
    } catch (AssertionError | RuntimeException broken) {
      throw new AssertionError(
          "%s%nwith seed %d:%n%s".formatted(broken, seed, network.story), broken);
    }
  }

  private void awaitAgreement() {
    for (int seconds = 0; Agreement.missing(network.nodes) != null; seconds++) {
      String missing = String.valueOf(Agreement.missing(network.nodes));
      Broken.unless(seconds < 180, "No agreement: %s", missing);
      network.timeline.pass(1_000);
    }
  }

  private static int slot(int counter) {
    return 10 + counter * SLOT_DISTANCE;
  }

  private SimulatedNode anyNode() {
    return network.nodes.get(random.nextInt(MASTERS));
  }

  private long[] countersOf(SimulatedNode node) {
    return Objects.requireNonNull(counters.get(node));
  }

  /** Tries every node, as clients with outdated slot maps do. */
  private void write() {
    int counter = random.nextInt(COUNTERS);
    int slot = slot(counter);
    for (SimulatedNode node : network.nodes) {
      if (node.answers()
          && node.cluster().slots().isServedHere(slot)
          && (ignoresPause || !node.cluster().handoffs().isPaused(slot))) {
        long value = ++countersOf(node)[counter];
        Broken.unless(
            value == ++acknowledged[counter], "%s has lost writes to slot %d", node, slot);
      }
    }
    network.timeline.after(1 + random.nextInt(10), this::write);
  }

  private void disturb() {
    SimulatedNode node = anyNode();
    int millis = random.nextInt(4_000);
    switch (random.nextInt(4)) {
      case 0 -> {
        node.stop();
        network.timeline.after(millis, node::goOn);
      }
      case 1 -> {
        node.disk.slow(true);
        network.timeline.after(millis, () -> node.disk.slow(false));
      }
      case 2 -> cut(node, anyNode(), millis);
      default -> network.nodes.forEach(other -> cut(node, other, millis));
    }
  }

  private void cut(SimulatedNode one, SimulatedNode other, int millis) {
    network.cut(one, other);
    network.cut(other, one);
    network.timeline.after(
        millis,
        () -> {
          network.mend(one, other);
          network.mend(other, one);
        });
  }

  private void startImport(SimulatedNode target, int counter) {
    Node owner = target.cluster().slots().owner(slot(counter));
    SimulatedNode source = owner == null ? null : network.at(owner.address().ip());
    if (owner != null && source != null && source != target && !importing.get(index(target))) {
      importing.set(index(target));
      new Import(source, owner, target, counter).pause();
    }
  }

  private int index(SimulatedNode node) {
    return network.nodes.indexOf(node);
  }

  /** The requests of one import, in the order in which the server sends them. */
  private final class Import {
    private final long connection = ++connections;
    private final BitSet slots = new BitSet();
    private final SimulatedNode source;
    private final Node owner;
    private final SimulatedNode target;
    private final int counter;

    Import(SimulatedNode source, Node owner, SimulatedNode target, int counter) {
      this.source = source;
      this.owner = owner;
      this.target = target;
      this.counter = counter;
      slots.set(slot(counter));
    }

    void pause() {
      send(
          source,
          handoffs -> {
            handoffs.pause(connection, slots, Handoffs.PAUSE_MILLIS_MAX);
            long copy = countersOf(source)[counter];
            send(target, _ -> reserve(copy));
          });
    }

    private void reserve(long copy) {
      long currentEpoch = target.cluster().currentEpoch();
      send(
          source,
          handoffs -> {
            long epoch = handoffs.reserve(connection, currentEpoch, Handoffs.PAUSE_MILLIS_MAX);
            send(target, there -> claim(there, copy, epoch));
          });
    }

    private void claim(Handoffs handoffs, long copy, long epoch) {
      if (handoffs.claim(slots, owner, epoch, this::decided)) {
        countersOf(target)[counter] = copy;
      } else {
        end();
      }
    }

    private void decided(Handoffs.Outcome outcome) {
      network.tell("import of slot " + slots + ": " + outcome);
      completed += outcome == Handoffs.Outcome.OWNED ? 1 : 0;
      end();
    }

    private void end() {
      importing.clear(index(target));
      network.timeline.after(
          network.latency(), () -> deliver(source, handoffs -> handoffs.resume(connection)));
    }

    /** Now and then a message takes longer than the pause lasts. */
    private void send(SimulatedNode to, Consumer<Handoffs> request) {
      long delay = random.nextInt(20) == 0 ? random.nextInt(2_000) : network.latency();
      network.timeline.after(delay, () -> deliver(to, request));
    }

    private void deliver(SimulatedNode to, Consumer<Handoffs> request) {
      to.receive(() ->
          to.does(cluster -> {
            try {
              request.accept(cluster.handoffs());
            } catch (CommandError refused) {
              end();
            }
            cluster.settle();
          }));
    }
  }

  @Override
  public void started(SimulatedNode who) {}

  @Override
  public void sends(SimulatedNode who, SimulatedNode to, Packet packet) {}

  @Override
  public void kept(SimulatedNode who, String file) {}

  @Override
  public void obeyed(SimulatedNode who) {}

  @Override
  public void happened(SimulatedNode who) {}
}
