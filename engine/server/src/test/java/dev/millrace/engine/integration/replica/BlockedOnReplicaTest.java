package dev.millrace.engine.integration.replica;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests clients that are blocked on a replica. The expected replies are those of Redis 8.8.0. */
@Tag("slow")
class BlockedOnReplicaTest {
  @ParameterizedTest
  @Simulated
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          XREAD BLOCK 0 STREAMS s $ | XADD s 1 a b;DEL s;XADD s 2 c d            | [[s, [[1-0, [a, b]]]]]
          XREAD BLOCK 0 STREAMS s $ | XADD s 1 a b;XADD s MAXLEN 1 2 c d         | [[s, [[1-0, [a, b]]]]]
          XREAD BLOCK 0 STREAMS s $ | MULTI;XADD s 1 a b;DEL s;EXEC;XADD s 2 c d | [[s, [[2-0, [c, d]]]]]
          XREAD BLOCK 0 STREAMS s $ | MULTI;XADD s 1 a b;XADD s 2 c d;EXEC;DEL s | [[s, [[1-0, [a, b]], [2-0, [c, d]]]]]
          BLPOP l 0                 | LPUSH l a;LPUSH l b                        | [l, a]
          """)
  void aBlockedClientShouldBeServedAfterEachCommandOrTransactionOfTheMaster(
      String blocking, String writes, String expected) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("replica-read-only no");
    replica.follow(master);
    RespClient blocked = replica.connect();
    send(blocked, blocking);
    eventually(() -> replica.infoNumber("clients", "blocked_clients") == 1);

    send(master.connect(), writes);

    eventually(() -> replica.infoNumber("clients", "blocked_clients") == 0);
    assertThat(RespClient.render(blocked.read())).isEqualTo(expected);
    eventually(() -> replica.offset() == master.offset());
  }

  private static void send(RespClient client, String commands) {
    client.sendRaw((commands + ";").replace(";", "\r\n").getBytes(StandardCharsets.US_ASCII));
  }
}
