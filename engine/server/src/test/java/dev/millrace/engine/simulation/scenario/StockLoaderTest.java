package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that {@link StockLoader} behaves like a real Redis when loading AOF directories written by
 * Millrace.
 */
@Tag("server")
@Timeout(120)
class StockLoaderTest {

  private static final String[] WITH_AOF = {"--appendonly", "yes", "--enable-debug-command", "yes"};

  @TempDir Path directory;

  private final TreeMap<String, byte[]> files = new TreeMap<>();
  private String millraceDigest = "";

  /**
   * Runs a replica until its AOF has several segments. Then stops the replica and collects its AOF
   * files.
   *
   * @param end stops the replica, either cleanly or by killing it
   */
  private void writeReplicaAof(int database, Consumer<SimulatedServer> end) {
    World.run(
        1,
        _ -> {
          SimulatedServer master = SimulatedServer.start();
          SimulatedServer replica = SimulatedServer.start("aof-segment-size 4kb");
          master.client().text("SELECT", database);
          master.client().text("SET", "first", "v");
          replica.follow(master);
          for (int i = 0; i < 5; i++) {
            master.client().call("RPUSH", "list", "v".repeat(3000));
            sleepMillis(50);
          }
          eventually(() -> replica.digest().equals(master.digest()));
          millraceDigest = replica.digest();
          end.accept(replica);
          for (String name : replica.disk.list(Member.AOF_DIRECTORY).keySet()) {
            files.put(name, replica.disk.read(Member.AOF_DIRECTORY, name));
          }
        });
  }

  private void store() throws IOException {
    Path aof = Files.createDirectory(directory.resolve("appendonlydir"));
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Files.write(aof.resolve(file.getKey()), file.getValue());
    }
  }

  /**
   * Loads the files with both Redis and the model, asserts that their digests match, and returns
   * the digest.
   */
  private String bothLoad() throws IOException {
    store();
    StockLoader model = new StockLoader(files);
    assertThat(model.refusal()).isEmpty();
    try (Reference dataset = new Reference();
        RealRedis redis = RealRedis.startIn(directory, WITH_AOF)) {
      model.loadInto(dataset);
      assertThat(dataset.debugDigest()).isEqualTo(redis.digest());
      return redis.digest();
    }
  }

  private void bothRefuse() throws IOException {
    store();
    assertThat(new StockLoader(files).refusal()).isNotEmpty();
    assertThatThrownBy(() -> RealRedis.startIn(directory, WITH_AOF).close())
        .isInstanceOf(IllegalStateException.class);
  }

  private void truncate(String name) {
    byte[] bytes = Objects.requireNonNull(files.get(name));
    files.put(name, Arrays.copyOf(bytes, bytes.length - 3));
  }

  @Test
  void shouldLoadTheAofOfACleanlyStoppedReplica() throws IOException {
    writeReplicaAof(3, SimulatedServer::stop);

    assertThat(bothLoad()).isEqualTo(millraceDigest);
  }

  @Test
  void shouldLoadTheAofOfACrashedReplicaThatUsedDatabaseZero() throws IOException {
    writeReplicaAof(0, SimulatedServer::kill);

    assertThat(bothLoad()).isEqualTo(millraceDigest);
  }

  @Test
  void shouldRefuseTheAofOfACrashedReplicaThatUsedANonZeroDatabase() throws IOException {
    writeReplicaAof(3, SimulatedServer::kill);

    bothRefuse();
  }

  @Test
  void redisShouldLoadWrongDataIfTheDeliberatelyInvalidManifestLineIsRemoved() throws IOException {
    writeReplicaAof(3, SimulatedServer::kill);
    String manifest = new String(files.get(StockLoader.MANIFEST), StandardCharsets.US_ASCII);
    files.put(
        StockLoader.MANIFEST,
        manifest.replaceAll("(?m)^.*/.*\n", "").getBytes(StandardCharsets.US_ASCII));

    assertThat(bothLoad()).isNotEqualTo(millraceDigest);
  }

  @Test
  void aTruncatedLastSegmentShouldLoadPartially() throws IOException {
    writeReplicaAof(0, SimulatedServer::kill);
    truncate(files.lastKey());

    assertThat(bothLoad()).isNotEqualTo(millraceDigest);
  }

  @Test
  void aTruncatedMiddleSegmentShouldBeRefused() throws IOException {
    writeReplicaAof(0, SimulatedServer::kill);
    truncate(files.lowerKey(files.lastKey()));

    bothRefuse();
  }

  @Test
  void aMissingFileShouldBeRefused() throws IOException {
    writeReplicaAof(0, SimulatedServer::kill);
    files.remove(files.lastKey());

    bothRefuse();
  }

  @Test
  void withoutAManifestRedisShouldStartEmpty() throws IOException {
    writeReplicaAof(0, SimulatedServer::kill);
    files.remove(StockLoader.MANIFEST);

    assertThat(bothLoad()).matches("0+");
  }
}
