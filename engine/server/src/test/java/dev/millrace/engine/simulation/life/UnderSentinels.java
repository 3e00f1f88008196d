package dev.millrace.engine.simulation.life;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.util.ArrayList;
import java.util.List;

/** Servers under three Sentinels. */
public final class UnderSentinels implements Deployment {
  private static final int COUNT = 3;

  private final Operator operator;
  private final List<Service> arbiters = new ArrayList<>();

  public UnderSentinels(World world) {
    operator = new Operator(world);
  }

  @Override
  public List<String> directives() {
    return List.of();
  }

  @Override
  public void create(Service master) {
    List<String> directives =
        List.of(
            "databases 1",
            "sentinel monitor main " + master.host.address() + " " + Host.PORT + " 2",
            "sentinel down-after-milliseconds main 2000",
            "sentinel failover-timeout main 10000");
    for (int i = 1; i <= COUNT; i++) {
      arbiters.add(new Service(operator.world(), "s" + i, Mode.SENTINEL, directives));
      arbiters.getLast().start();
    }
  }

  @Override
  public void add(Service node, Service master) throws Exception {
    operator.attach(node, master);
  }

  /** A Sentinel chooses the successor itself, by its priority. */
  @Override
  public void handOver(Service master, Service successor) throws Exception {
    Service sentinel = arbiters.getFirst();
    setPriority(successor, "1", sentinel);
    operator.order(sentinel, "SENTINEL FAILOVER main");
    operator.await(
        successor + " is promoted", () -> Operator.info(successor, "replication").isMaster());
    operator.order(successor, "CONFIG SET replica-priority 100");
    operator.order(successor, "CONFIG REWRITE");
  }

  private void setPriority(Service replica, String priority, Service sentinel) throws Exception {
    operator.order(replica, "CONFIG SET replica-priority " + priority);
    operator.await(
        sentinel + " knows the priority",
        () -> field(entryOf(replica, sentinel), "slave-priority").equals(priority));
  }

  @Override
  public boolean agreesOn(Service master, List<Service> replicas) {
    return arbiters.stream().allMatch(sentinel -> knows(sentinel, master, replicas));
  }

  private static boolean knows(Service sentinel, Service master, List<Service> replicas) {
    Reply known = sentinel.call("SENTINEL", "MASTER", "main");
    return field(known, "ip").equals(master.host.address())
        && field(known, "flags").equals("master")
        && field(known, "num-other-sentinels").equals(Integer.toString(COUNT - 1))
        && replicas.stream()
            .map(replica -> entryOf(replica, sentinel))
            .allMatch(entry ->
                field(entry, "flags").equals("slave")
                    && field(entry, "master-link-status").equals("ok"));
  }

  private static Reply entryOf(Service replica, Service sentinel) {
    return sentinel.call("SENTINEL", "REPLICAS", "main") instanceof Reply.Items(List<Reply> all)
        ? all.stream()
            .filter(entry -> field(entry, "ip").equals(replica.host.address()))
            .findFirst()
            .orElse(Reply.Nothing.ITEMS)
        : Reply.Nothing.ITEMS;
  }

  @Override
  public List<Service> arbiters() {
    return arbiters;
  }

  private static String field(Reply instance, String name) {
    return instance instanceof Reply.Items(List<Reply> all)
            && all.get(all.indexOf(new Reply.Text(name)) + 1) instanceof Reply.Text(String value)
        ? value
        : "";
  }
}
