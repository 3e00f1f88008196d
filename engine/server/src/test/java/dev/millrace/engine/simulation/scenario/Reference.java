package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.admin.debug.KeyDigests;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.plugin.OwnDataset;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * An in-memory dataset without a server. The simulation runs commands on it to compute the expected
 * results. Its keys never expire.
 */
final class Reference implements AutoCloseable {

  private final OwnDataset dataset = Insight.newDataset();

  Reference() {
    dataset.keyspace().expiryMode(ExpiryMode.IGNORE);
  }

  void clear() {
    dataset.keyspace().flush(false);
    select(0);
  }

  void select(int database) {
    Insight.select(dataset, database);
  }

  /** Runs a command and returns the raw RESP reply. */
  String call(List<String> command) {
    return run(command.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList());
  }

  /**
   * Runs a command from a replication stream, and returns its reply. MULTI and EXEC are ignored, so
   * the commands of a transaction run immediately.
   */
  String apply(List<byte[]> command) {
    return switch (Wire.name(command)) {
      case "MULTI", "EXEC", "PING", "PUBLISH", "REPLCONF" -> "";
      case "SELECT" -> {
        select(Integer.parseInt(new String(command.getLast(), StandardCharsets.US_ASCII)));
        yield "";
      }
      default -> run(command);
    };
  }

  private String run(List<byte[]> command) {
    ReplyBuffer reply = dataset.execute(2, command);
    String text = new String(reply.chainToArray(), StandardCharsets.ISO_8859_1);
    reply.discardChain();
    return text;
  }

  /** Loads an RDB file, and returns its aux fields. */
  Map<String, String> load(byte[] rdb) throws IOException {
    KeyspaceLoader loader = new KeyspaceLoader(dataset.keyspace());
    try (RdbReader reader =
        new RdbReader(
            Channels.newChannel(new ByteArrayInputStream(rdb)),
            dataset.keyspace().databases(),
            true)) {
      reader.read(loader);
    }
    return loader.aux();
  }

  Map<String, String> keys() {
    return KeyDigests.of(dataset.keyspace());
  }

  String debugDigest() {
    return KeyDigests.ofAll(dataset.keyspace());
  }

  @Override
  public void close() {
    clear();
    dataset.close();
  }
}
