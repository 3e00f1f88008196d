package dev.millrace.engine.warmup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.client.BlockingClient;
import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.Transport;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.server.Server;
import dev.millrace.engine.server.WarmUpHosts;
import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Asks the temporary master what the workload has made it do. */
@Tag("server")
@Timeout(180)
class WorkloadTest {
  private static final int ROUNDS = 740;

  @TempDir private Path directory;
  private final List<Server> servers = new ArrayList<>();

  private Watched start(String... arguments) throws Exception {
    Path data = Files.createDirectory(directory.resolve("data"));
    Server server = InProcessServer.prepare(data, ServerProcess.freePort(), () -> {}, arguments);
    servers.add(server);
    server.start();
    return new Watched(WarmUpHosts.of(server), new AtomicReference<>());
  }

  @AfterEach
  void stop() throws Exception {
    for (Server server : servers) {
      server.stop();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"no", "yes"})
  void shouldReachTheWholeWritePathWithoutAnError(String tls) throws Exception {
    Watched host =
        start(
            new Certificates(directory.resolve("certificates"))
                .serverArguments(ServerProcess.freePort(), "--tls-replication", tls));
    AtomicInteger round = new AtomicInteger();

    boolean isComplete =
        new Workload(host, ROUNDS, 1)
            .run(
                Stage.Part.REPLICATION,
                () -> {
                  if (round.incrementAndGet() == ROUNDS) {
                    await().untilAsserted(() -> assertReached(host.info(), tls.equals("yes")));
                  }
                  return true;
                });

    assertThat(isComplete).isTrue();
    assertThat(round).hasValue(ROUNDS);
  }

  private static void assertReached(String info, boolean isEncrypted) {
    assertThat(info)
        .containsPattern("evicted_keys:[1-9]")
        .containsPattern("expired_keys:[1-9]")
        .containsPattern("total_forks:([2-9]|\\d\\d)")
        .containsPattern("state=online,offset=[1-9]")
        .contains("total_error_replies:0\r", "cmdstat_evalsha:", "cmdstat_exec:")
        .contains("cmdstat_fcall:", "cmdstat_xreadgroup:", "cmdstat_hello:", "cmdstat_scan:");
    assertThat(info.contains("tls_engine:none")).isNotEqualTo(isEncrypted);
  }

  @Test
  void aStoppedWorkloadShouldCloseItsStageAndContinueOnAnother() throws Exception {
    Watched host = start("--io-transport", "nio");
    Workload workload = new Workload(host, 300, 1);
    AtomicInteger passes = new AtomicInteger();

    assertThat(workload.run(Stage.Part.AOF, () -> passes.incrementAndGet() <= 20)).isFalse();
    assertThatThrownBy(host::info).hasMessageContaining("Connection refused");

    assertThat(workload.run(Stage.Part.REQUESTS, () -> passes.incrementAndGet() > 0)).isTrue();
    assertThat(passes).hasValue(301);
  }

  /** Remembers the network of the latest stage. */
  private record Watched(Host real, AtomicReference<Machine> machine) implements Host {
    String info() {
      Endpoint master = new Endpoint(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), 0);
      Transport transport = Transport.plain(1 << 16).on(Objects.requireNonNull(machine.get()));
      try (BlockingClient client =
          BlockingClient.connect(master, transport, "the master", ReplyLimits.SMALL)) {
        client.requests().command(StandardCharsets.US_ASCII, List.of("INFO", "everything"));
        client.requests().flush();
        return client.replies().text(Long.parseLong(client.replies().line().substring(1)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public Guest newGuest(Machine stage, Configurer configurer, Runnable onFatal)
        throws IOException, ConfigFileException {
      machine.set(stage);
      return real.newGuest(stage, configurer, onFatal);
    }

    @Override
    public Config config() {
      return real.config();
    }

    @Override
    public String transport() {
      return real.transport();
    }

    @Override
    public boolean isReplica() {
      return real.isReplica();
    }

    @Override
    public boolean isCurrentReplica() {
      return real.isCurrentReplica();
    }

    @Override
    public boolean isBusy() {
      return real.isBusy();
    }

    @Override
    public void report(WarmUp.State state) {
      real.report(state);
    }
  }
}
