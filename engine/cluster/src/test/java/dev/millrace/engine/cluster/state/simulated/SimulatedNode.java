package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Connection;
import dev.millrace.engine.cluster.state.Link;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.NodesFileException;
import dev.millrace.engine.cluster.state.Settings;
import dev.millrace.engine.cluster.state.World;
import dev.millrace.engine.simulation.SimulatedProcess;
import dev.millrace.engine.simulation.Writes;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The simulated process that hosts a {@link Cluster} and provides its clock, network and disk. */
final class SimulatedNode extends SimulatedProcess implements World {
  private static final int TICK_MILLIS = 100;

  final Network network;
  final Observer observer;
  final Disk disk;
  final SimulatedServer server;
  final Set<Wire> wires = new LinkedHashSet<>();
  private final Settings settings;
  private String ip;
  private Cluster cluster;

  SimulatedNode(Network network, String name, Settings settings, Writes writes, Observer observer) {
    super(network, name);
    this.network = network;
    this.settings = settings;
    this.observer = observer;
    ip = network.freeAddress();
    disk = new Disk(this);
    server = new SimulatedServer(this, writes);
    cluster = new Cluster(this, server, settings);
    setClockDrift((network.random.nextDouble() - 0.5) / 50);
    network.nodes.add(this);
  }

  String ip() {
    return ip;
  }

  /** Assigns a new IP address to use after the next restart. */
  void move() {
    moveTo(network.freeAddress());
  }

  void moveTo(String address) {
    ip = address;
    network.trace(this, "is at " + ip + " from now on");
  }

  /** A snapshot of a node's nodes.conf and dataset. */
  record Volume(String file, SimulatedServer.Data data) {
    static final Volume EMPTY = new Volume("", SimulatedServer.Data.NONE);
  }

  Volume snapshot() {
    return new Volume(disk.file(), server.data());
  }

  /** Kills the node and replaces its volume. */
  void restore(Volume volume) {
    kill();
    network.trace(this, "--- restored to write " + volume.data.dataset());
    disk.restore(volume.file);
    server.restore(volume.data);
    observer.onRestored(this);
  }

  Cluster cluster() {
    return cluster;
  }

  /** This node's entry in its own node table. */
  Node self() {
    return cluster.nodes().self();
  }

  @Override
  protected void onStart() {
    cluster = new Cluster(this, server, settings);
    try {
      cluster.begin(disk.file());
    } catch (NodesFileException e) {
      throw new AssertionError(name + " cannot read what it has written: " + disk.file(), e);
    }
    Node master = self().master();
    server.start(master == null ? "" : master.address().ip());
    cluster.dataLoaded();
    observer.onStarted(this);
    after(network.random.nextInt(TICK_MILLIS), this::tick);
  }

  private void tick() {
    apply(Cluster::tick);
    after(TICK_MILLIS, this::tick);
  }

  /** Applies an event to the cluster state and notifies the observer. */
  void apply(Consumer<Cluster> event) {
    event.accept(cluster);
    observer.afterEvent(this);
  }

  @Override
  protected void onKill() {
    List.copyOf(wires).forEach(Wire::close);
    disk.onCrash();
  }

  @Override
  public long now() {
    return clock();
  }

  @Override
  public int random(int bound) {
    return network.random.nextInt(bound);
  }

  @Override
  public Connection connect(String at, int busPort, Link link) {
    return Wire.connect(this, at, link, settings.nodeTimeout());
  }

  @Override
  public void save(String content, Consumer<@Nullable String> then) {
    disk.write(content, then);
  }

  /** Describes the node's state and its view of the cluster. */
  String report() {
    return "%s%s, %s, finds the cluster %s:%n%s"
        .formatted(
            name,
            isResponsive() ? "" : " (gone)",
            server,
            cluster.isOk() ? "ok" : "down",
            cluster.text().all());
  }

  @Override
  public String toString() {
    return name;
  }
}
