package dev.millrace.engine.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that text which a client or a script has chosen breaks no line of a reply. */
class ChosenTextTest {
  private static final List<String> LINE_ENDS =
      List.of("\r\n", "\n", "\r", "\013", "\f", "\034", "\205", "\u2028", "\u2029");

  @Test
  @Simulated
  void anErrorCodeShouldBeCountedUnderTheNameThatRedisGivesIt() {
    try (SimulatedServer server = SimulatedServer.start()) {
      RespClient client = server.client();
      client.call("EVAL", "return {err='A\\r\\nrole:x y'}", 0);
      client.call("EVAL", "return redis.error_reply('B\\nx y')", 0);
      client.call("EVAL", "error({err='C\\r\\nrole:x y'})", 0);
      client.call("EVAL", "return {err='D:#,= y'}", 0);

      assertThat(client.text("INFO", "errorstats").lines())
          .containsExactly(
              "# Errorstats",
              "errorstat_A:count=1",
              "errorstat_B:count=1",
              "errorstat_C__role_x:count=1",
              "errorstat_D__,=:count=1");
    }
  }

  @Test
  @Simulated
  void theHostOfAMasterShouldStayInItsLine() {
    try (SimulatedServer server = SimulatedServer.start()) {
      for (String end : LINE_ENDS) {
        server.client().text("REPLICAOF", "a" + end + "role:master", 1);

        assertThat(server.client().text("INFO", "replication"))
            .containsPattern("\r\nmaster_host:a_+role:master\r\n");
      }
    }
  }

  @Test
  @Simulated
  void theNameOfAUserShouldStayInItsLine() {
    try (SimulatedServer server = SimulatedServer.start()) {
      String name = "ä\034b\u2028c";
      server.client().text("ACL", "SETUSER", name, "on", "nopass", "+@all");
      server.client().text("AUTH", name, "any");

      assertThat(server.client().text("CLIENT", "LIST")).contains(" user=ä_b_c redir=");
    }
  }

  @Test
  @Simulated
  void aZoneShouldBeShownAsItWasSet() {
    try (SimulatedServer server = SimulatedServer.start()) {
      for (String zone : List.of("süd", "Österreich", "東京")) {
        server.client().text("CONFIG", "SET", "availability-zone", zone);

        assertThat(server.client().text("INFO", "server"))
            .contains("\r\navailability_zone:" + zone + "\r\n");
      }
    }
  }
}
