package dev.millrace.tools.life;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.life.Observer;
import dev.millrace.engine.simulation.life.Operator;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.util.List;

/**
 * Relies on WAIT while a backup acknowledges the same write. Each copy that WAIT confirms must be
 * on a replica, which a failover could promote.
 */
final class WaitingClient implements Observer {
  private static final String KEY = "{06S}confirmed";
  private static final int REPLY_SECONDS = 30;
  private static final Reply NO_KEYS = new Reply.Items(List.of());

  private final Login login;

  WaitingClient(World world) {
    login = new Login(world.newClientMachine());
  }

  @Override
  public void observe(View view) throws Exception {
    Service master = view.master();
    Address address = new Address(master.host.address(), Host.PORT, false, "", "");
    try (RespConnection client = login.connect(address, REPLY_SECONDS);
        RespConnection backup = login.connect(address, REPLY_SECONDS)) {
      String id = Operator.info(master, "replication").text("master_replid");
      backup.call("REPLCONF", "listening-port", "0", "capa", "psync2");
      backup.call("PSYNC", id, Long.toString(offsetOf(master) + 1));
      client.call("SET", KEY, "1");
      backup.send("REPLCONF", "ACK", Long.toString(offsetOf(master)));

      int replicas = view.replicas().size();
      long confirmed = Long.parseLong(client.call("WAIT", Integer.toString(replicas + 1), "200"));
      long copies =
          view.replicas().stream().filter(each -> !each.call("KEYS", KEY).equals(NO_KEYS)).count();
      assertThat(confirmed).as("the copies that WAIT confirms").isLessThanOrEqualTo(copies);

      // The next event must find the same keys on every node.
      client.call("DEL", KEY);
      client.call("WAIT", Integer.toString(replicas), "10000");
    }
  }

  private static long offsetOf(Service master) throws IOException {
    return Operator.info(master, "replication").offset();
  }
}
