package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.info.MemoryPeak;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.script.Libraries;
import dev.millrace.engine.command.script.ScriptEngine;
import dev.millrace.engine.command.script.Scripts;
import dev.millrace.engine.core.DatasetFixture;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ScriptFootprint;
import dev.millrace.engine.net.ProcessMemory;
import dev.millrace.engine.pipeline.Statistics;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the memory usage reported for each component. */
class MemoryFactsTest {
  private final DatasetFixture fixture = new DatasetFixture();
  private final Loading loading = new Loading();
  private final ScriptEngine engine =
      new ScriptEngine(
          Environment.SYSTEM,
          new CommandTable(),
          fixture.dataset.replies,
          () -> {
            throw new AssertionError("no script runs here");
          },
          () -> 0,
          List::of);
  private final Scripts scripts = new Scripts(engine);
  private final Libraries libraries = new Libraries(engine);
  private long streamBytes;
  private long rss = 1000;
  private final MemoryFacts facts =
      new MemoryFacts(
          new ProcessMemory() {
            @Override
            public OptionalLong residentBytes() {
              return OptionalLong.of(rss);
            }
          },
          fixture.dataset,
          loading,
          new ClientEviction(fixture.config, fixture.clients, new Statistics()),
          new ScriptFootprint(scripts, libraries),
          () -> streamBytes);
  private final MemoryPeak peak = new MemoryPeak(facts, () -> 0);

  @AfterEach
  void closeWithoutLeaks() {
    scripts.close();
    libraries.close();
    engine.close();
    fixture.close();
  }

  @Test
  void shouldCountBothTheOldAndTheNewDatasetDuringALoad() {
    long before = facts.datasetBytes();
    fixture.fill(100);
    long filled = facts.datasetBytes();
    assertThat(filled).isGreaterThan(before);
    loading.begin(Loading.Kind.ASYNC, -1, 0);
    loading.progressed(10, 5_000);
    assertThat(facts.datasetBytes()).isEqualTo(filled + 5_000);
    loading.end();
    assertThat(facts.datasetBytes()).isEqualTo(filled);
  }

  @Test
  void shouldCountReplicasSeparatelyFromOtherClients() {
    Client client = fixture.dataset.newInternalClient(1);
    fixture.clients.add(client);
    long bytes = facts.clientBytes();
    assertThat(bytes).isPositive();
    assertThat(facts.replicaBytes()).isZero();
    client.replyMode(Client.ReplyMode.STREAM);
    assertThat(facts.clientBytes()).isZero();
    assertThat(facts.replicaBytes()).isEqualTo(bytes);
  }

  @Test
  void shouldTrackPeakMemoryUsage() {
    long before = peak.usedBytes();
    streamBytes = 70_000;
    peak.sample();
    streamBytes = 0;
    assertThat(peak.usedBytes()).isEqualTo(before);
    assertThat(peak.peakBytes()).isEqualTo(before + 70_000);
  }

  @Test
  void rssUpdatesShouldNotDependOnTheClockUsedForKeyExpiry() {
    fixture.dataset.clock.keyspaceLag(wallMillis -> wallMillis - 1);
    assertThat(facts.residentBytes()).isEqualTo(1000);
    rss = 2000;
    await()
        .pollInSameThread()
        .untilAsserted(() -> assertThat(facts.residentBytes()).isEqualTo(2000));
  }
}
