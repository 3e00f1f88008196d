package dev.millrace.engine.timeseries;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests reads that can show a write without naming the key that it was sent to. */
class SeriesReadsTest {
  private static RespClient sent(SimulatedServer server, String command) {
    RespClient client = server.connect();
    client.send((Object[]) command.split(" ", -1));
    sleepMillis(20);
    return client;
  }

  @ParameterizedTest
  @CsvSource({
    "TS.ADD raw 20 1, TS.RANGE sums - +",
    "TS.ADD raw 2 1, TS.GET sums LATEST",
    "TS.ADD raw 2 1, TS.MRANGE - + FILTER room=hall",
    "DEL raw, TS.QUERYINDEX room=hall"
  })
  @Simulated
  void aReadShouldWaitUntilTheAofHasTheWrite(String write, String read) {
    SimulatedServer server = SimulatedServer.start();
    server.client().call("TS.ADD", "raw", 0, 1, "LABELS", "room", "hall");
    server.client().call("TS.CREATE", "sums");
    server.client().call("TS.CREATERULE", "raw", "sums", "AGGREGATION", "sum", 10);
    server.client().call("TS.ADD", "raw", 1, 1);
    sleepMillis(2000);
    server.disk.device().hangAfter(0);
    sent(server, write);
    RespClient reader = sent(server, read);
    assertThat(reader.hasInput()).isFalse();
    server.disk.device().repair();
    assertThat(reader.readWire()).startsWith("*");
  }
}
