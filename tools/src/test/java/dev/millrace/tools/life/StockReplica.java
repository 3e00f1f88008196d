package dev.millrace.tools.life;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.life.Observer;
import dev.millrace.engine.simulation.life.Operator;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import dev.millrace.engine.simulation.scenario.Info;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * Returns now and then with the handshake of a Redis replica, whose link counts as up from the
 * master's reply on. In a cluster it could then be promoted, so it must not begin at a stale offset
 * outside the backlog. Elsewhere it must resume whenever the AOF has its offset.
 */
final class StockReplica implements Observer {
  private static final String KEY = "{06S}between";
  private static final int REPLY_SECONDS = 30;
  private static final int KILOBYTES_BEYOND_THE_BACKLOG = 24;

  /** The default of {@code replica-max-staleness}, and the precision of a write's age. */
  private static final Duration STALE = Duration.ofSeconds(10 + 2);

  private final World world;
  private final Draw draw;
  private final Login login;

  /** The master's offset by the time of each event. */
  private final TreeMap<Long, Long> offsets = new TreeMap<>();

  private String id = "?";
  private long offset = -2;

  StockReplica(World world, Draw draw) {
    this.world = world;
    this.draw = draw;
    login = new Login(world.newClientMachine());
  }

  @Override
  public void observe(View view) throws Exception {
    long end = Operator.info(view.master(), "replication").offset();
    // A master without an AOF can begin again at a lower offset.
    offsets.values().removeIf(earlier -> earlier > end);
    offsets.put(world.nanos(), end);
    if (id.equals("?") || draw.oneIn(3)) {
      comeBack(view);
    }
  }

  /** Few lives last long enough, so the last absence misses old writes in any case. */
  @Override
  public void observeEnd(View view) throws Exception {
    comeBack(view);
    try (RespConnection client = connect(view.master())) {
      for (int i = 0; i < KILOBYTES_BEYOND_THE_BACKLOG; i++) {
        client.call("SET", KEY, "v".repeat(1000));
      }
      client.call("DEL", KEY);
    }
    offsets.put(world.nanos(), Operator.info(view.master(), "replication").offset());
    world.sleep(STALE);
    comeBack(view);
  }

  private void comeBack(View view) throws Exception {
    Service master = view.master();
    Info before = Operator.info(master, "default");
    Map.Entry<Long, Long> old = offsets.floorEntry(world.nanos() - STALE.toNanos());
    String[] reply = psync(master).split(" ", -1);
    if (reply[0].equals("LOADING")) {
      return;
    }
    boolean resumes = reply[0].equals("CONTINUE");
    long start = resumes ? offset : Long.parseLong(reply[2]);
    if (before.is("cluster_enabled", "1")) {
      boolean isInBacklog = start + 1 >= before.number("repl_backlog_first_byte_offset");
      if (old != null && !isInBacklog) {
        assertThat(start).as("the start of a " + reply[0]).isGreaterThanOrEqualTo(old.getValue());
      }
    } else if (isInAof(before) && isInAof(Operator.info(master, "replication"))) {
      assertThat(reply[0]).as("the reply at offset " + offset).isEqualTo("CONTINUE");
    }
    long asked = offset;
    Info after = leave(view);
    if (before.absent(world.clients().address()).isEmpty()) {
      view.away().stream()
          .filter(node -> mayBeAt(before, node, asked))
          .filter(node -> after.absent(node.host.address()).isEmpty())
          .forEach(view.mistaken()::add);
    }
  }

  /** A node that was partitioned may have received any offset after its last ACK. */
  private static boolean mayBeAt(Info master, Service node, long offset) {
    return master
        .absent(node.host.address())
        .filter(line -> line.number("offset") <= offset)
        .isPresent();
  }

  /**
   * Leaves between two writes: at an absent node's offset, it would pass for that node. Returns the
   * master's {@code INFO replication}.
   */
  private Info leave(View view) throws Exception {
    try (RespConnection client = connect(view.master())) {
      client.call("SET", KEY, "1");
      Info master = Operator.info(view.master(), "replication");
      id = master.text("master_replid");
      offset = master.offset();
      client.call("DEL", KEY);
      client.call("WAIT", Integer.toString(view.replicas().size()), "10000");
      return master;
    }
  }

  private RespConnection connect(Service server) throws IOException {
    Address address = new Address(server.host.address(), Host.PORT, false, "", "");
    return login.connect(address, REPLY_SECONDS);
  }

  private boolean isInAof(Info master) throws IOException {
    return master.is("master_replid", id)
        && !master.text("log_first_byte_offset").isEmpty()
        && master.number("log_first_byte_offset") <= offset + 1;
  }

  private String psync(Service master) throws IOException {
    try (RespConnection link = connect(master)) {
      link.call("REPLCONF", "listening-port", "6379", "capa", "eof", "capa", "psync2");
      link.send("PSYNC", id, Long.toString(offset + 1));
      StringBuilder line = new StringBuilder();
      byte[] next = new byte[1];
      // Line feeds keep the link alive until the reply is ready.
      while (link.read(next, 0, 1) == 1 && next[0] != '\r') {
        line.append((char) next[0]);
      }
      return line.toString().strip().substring(1);
    }
  }
}
