package dev.millrace.bench.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.PreparedRequests;
import dev.millrace.bench.replication.PeakLoad.Application;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends the first batches of each application's load to a real Redis. */
@Tag("server")
@Tag("long")
class PeakLoadTest {
  private static final int PREPARED = 400;
  private static final int SENT = 1000;

  @ParameterizedTest
  @CsvSource({
    "EXPIRING, set",
    "CACHE, set",
    "DOCUMENTS, set",
    "BLOBS, set",
    "SESSIONS, expire",
    "STREAM, xadd",
    "RANKING, zincrby",
    "LIMITER, evalsha"
  })
  void theServerShouldHaveRunEveryCountedOperation(PeakLoad load, String lastCommand)
      throws Exception {
    try (MeasuredServer server = redis(load);
        PlainClient client = new PlainClient(server.port());
        PreparedRequests requests = firstBatches(load);
        Load writer = requests.connect(server.port())) {
      load.setUp(client);

      assertThat(writer.run(Long.MAX_VALUE, SENT).requests()).isEqualTo(SENT);

      assertThat(client.info("commandstats").get("cmdstat_" + lastCommand))
          .startsWith("calls=" + SENT + ",");
    }
  }

  @Test
  void anErrorReplyShouldFailTheRun() throws Exception {
    try (MeasuredServer server = redis(PeakLoad.LIMITER);
        PreparedRequests requests = firstBatches(PeakLoad.LIMITER);
        Load writer = requests.connect(server.port())) {
      assertThatIOException()
          .isThrownBy(() -> writer.run(Long.MAX_VALUE, SENT))
          .withMessageContaining("NOSCRIPT");
    }
  }

  private static MeasuredServer redis(PeakLoad load) throws Exception {
    return new MeasuredServer(
        Contender.redis("Redis", "redis-server"), List.of(), load.directives(0));
  }

  private static PreparedRequests firstBatches(PeakLoad load) {
    Application application = (Application) load.writes;
    ValueDraw draw = new ValueDraw();
    return new PreparedRequests(
        PREPARED, application.pipeline(), i -> application.operation().commands(i, draw));
  }
}
