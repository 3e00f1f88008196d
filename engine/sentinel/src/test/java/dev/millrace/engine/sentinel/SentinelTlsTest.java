package dev.millrace.engine.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that with {@code tls-replication yes}, Sentinels use TLS to servers and to each other. */
@Timeout(120)
@Tag("server")
class SentinelTlsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir private Path directory;

  @Test
  void millraceAndStockSentinelsShouldReachTheMasterAndEachOther() throws Exception {
    Certificates certificates = new Certificates(directory);
    int serverPort = ServerProcess.freePort();
    List<String> directives = List.of("monitor main 127.0.0.1 " + serverPort + " 2");
    try (LiveServer master = LiveServer.start(certificates.serverArguments(serverPort));
        SentinelProcess ours = SentinelProcess.ours(directives, tls(certificates));
        SentinelProcess stock = SentinelProcess.stock(directives, tls(certificates))) {
      assertThat(master.client().text("PING")).isEqualTo("PONG");
      for (SentinelProcess each : List.of(ours, stock)) {
        await()
            .atMost(TIMEOUT)
            .untilAsserted(() -> {
              String peers = RespClient.render(each.client().call("SENTINEL", "SENTINELS", "main"));
              assertThat(peers).contains("voted-leader").doesNotContain("disconnected", "s_down");
              assertThat(RespClient.render(each.client().call("SENTINEL", "MASTER", "main")))
                  .doesNotContain("disconnected", "s_down");
            });
      }
    }
  }

  /** The configuration lines that enable TLS on a Sentinel. */
  private static String tls(Certificates certificates) throws Exception {
    String[] arguments =
        certificates.serverArguments(ServerProcess.freePort(), "--tls-replication", "yes");
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < arguments.length; i += 2) {
      lines.append(arguments[i].substring(2)).append(' ').append(arguments[i + 1]).append('\n');
    }
    return lines.toString();
  }
}
