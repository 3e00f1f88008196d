package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.rewrite.CommandWriter;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/** The source or target dataset of a slot migration. Runs commands without a server. */
final class Side implements AutoCloseable {
  private static final int FOOTER_BYTES = 10;

  private final CommandRunner runner;
  private final Request request = new Request();
  private final RequestBuffer batch = new RequestBuffer();

  /**
   * The highest argument count and the highest byte count of any command batch that this dataset
   * has received.
   */
  int maxBatchArguments;

  int maxBatchBytes;

  Side(long seed) {
    runner = new CommandRunner(SlotHashing.KEYS, seed);
  }

  /** Creates a dataset that emulates the given Redis version and supports its commands. */
  Side(RedisVersion version, long seed) {
    runner = new CommandRunner(version, seed);
  }

  /**
   * Sets whether commands run as the internal client of a slot import. That client may use commands
   * of any Redis version.
   */
  void setInternal(boolean internal) {
    runner.client().masterOrInternal(internal);
  }

  CommandLookup lookup() {
    return runner.table();
  }

  /** Runs a command and returns its raw reply. */
  String run(Object... command) {
    return runner.wire(command);
  }

  /** Runs a command and fails the test on an error reply. */
  String runOk(Object... command) {
    String reply = run(command);
    if (reply.startsWith("-")) {
      throw new AssertionError(List.of(command) + " was answered with " + reply);
    }
    return reply;
  }

  /** Returns the bytes appended to the replication stream since the last call. */
  byte[] stream() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (List<String> command : runner.takeStreamArguments()) {
      bytes.writeBytes(CommandRunner.encode(command.subList(1, command.size()).toArray()));
    }
    return bytes.toByteArray();
  }

  /** Returns a writer that collects commands in batches, and runs each batch on this dataset. */
  CommandWriter writer() {
    return new CommandWriter(lookup(), batch, this::runBatch);
  }

  private RequestBuffer runBatch(RequestBuffer batch) {
    ExpiryMode before = runner.keyspace().expiryMode();
    runner.keyspace().expiryMode(ExpiryMode.IGNORE);
    int arguments = 0;
    for (int i = 0; i < batch.count(); i++) {
      batch.select(i, request);
      Object[] command = new Object[request.argc()];
      for (int argument = 0; argument < command.length; argument++) {
        command[argument] = request.bytes(argument);
      }
      arguments += command.length;
      runOk(command);
    }
    maxBatchArguments = Math.max(maxBatchArguments, arguments);
    maxBatchBytes = Math.max(maxBatchBytes, batch.filled());
    runner.keyspace().expiryMode(before);
    batch.clear();
    return batch;
  }

  /** Serializes the dataset as an RDB of version 10, without a checksum. */
  byte[] rdb() {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    file.writeBytes("REDIS0010".getBytes(StandardCharsets.US_ASCII));
    file.writeBytes(new byte[] {(byte) 254, 0});
    for (String key : keys()) {
      long expiry = Long.parseLong(run("PEXPIRETIME", key).strip().substring(1));
      if (expiry >= 0) {
        file.write(252);
        for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
          file.write((int) (expiry >>> shift));
        }
      }
      byte[] dump = withAuxFields(bulk(run("DUMP", key)));
      byte[] name = key.getBytes(StandardCharsets.ISO_8859_1);
      file.write(dump[0]);
      file.write(0x40 | name.length >> Byte.SIZE);
      file.write(name.length);
      file.writeBytes(name);
      file.write(dump, 1, dump.length - 1 - FOOTER_BYTES);
    }
    file.write(255);
    file.writeBytes(new byte[Long.BYTES]);
    return file.toByteArray();
  }

  /** Converts the Millrace-specific metadata in a DUMP payload to RDB aux fields. */
  private static byte[] withAuxFields(byte[] payload) {
    return new String(payload, StandardCharsets.ISO_8859_1)
        .replace("millrace", "" + (char) 250 + (char) 14 + "millrace-value")
        .getBytes(StandardCharsets.ISO_8859_1);
  }

  private static byte[] bulk(String reply) {
    int start = reply.indexOf("\r\n") + 2;
    return reply.substring(start, reply.length() - 2).getBytes(StandardCharsets.ISO_8859_1);
  }

  private List<String> keys() {
    return elements(run("KEYS", "*"));
  }

  /** Flattens a possibly nested array reply into its elements. */
  private static List<String> elements(String reply) {
    List<String> all = new ArrayList<>();
    int at = 0;
    while (at < reply.length()) {
      int end = reply.indexOf("\r\n", at);
      char kind = reply.charAt(at);
      int length = kind == '$' ? Integer.parseInt(reply.substring(at + 1, end)) : -1;
      if (length >= 0) {
        all.add(reply.substring(end + 2, end + 2 + length));
        at = end + 2 + length + 2;
      } else {
        if (kind != '*') {
          all.add(reply.substring(at, end));
        }
        at = end + 2;
      }
    }
    return all;
  }

  /** Returns the keys and values of the given slots in a canonical form, for comparison. */
  Map<String, String> content(BitSet slots) {
    Map<String, String> all = new TreeMap<>();
    for (String key : keys()) {
      if (slots.get(slot(key))) {
        all.put(key, run("PEXPIRETIME", key) + value(key));
      }
    }
    return all;
  }

  static int slot(String key) {
    byte[] name = key.getBytes(StandardCharsets.ISO_8859_1);
    try (RequestBuffer buffer = new RequestBuffer()) {
      buffer.argument(name);
      buffer.endGenerated((address, length) -> null);
      Request made = new Request();
      buffer.select(0, made);
      return SlotHashing.slot(made.address(0), name.length);
    }
  }

  private String value(String key) {
    return switch (run("TYPE", key).strip()) {
      case "+string" -> run("GET", key);
      case "+list" -> run("LRANGE", key, "0", "-1");
      case "+set" -> new TreeSet<>(elements(run("SMEMBERS", key))).toString();
      case "+zset" -> run("ZRANGE", key, "0", "-1", "WITHSCORES");
      case "+hash" -> hash(key);
      case "+stream" -> run("XRANGE", key, "-", "+") + groups(key);
      default -> throw new AssertionError(run("TYPE", key));
    };
  }

  private String hash(String key) {
    List<String> pairs = elements(run("HGETALL", key));
    List<Object> command = new ArrayList<>(List.of("HPEXPIRETIME", key, "FIELDS"));
    command.add(pairs.size() / 2);
    for (int i = 0; i < pairs.size(); i += 2) {
      command.add(pairs.get(i));
    }
    List<String> expiries = elements(run(command.toArray()));
    Map<String, String> fields = new TreeMap<>();
    for (int i = 0; i < pairs.size(); i += 2) {
      fields.put(pairs.get(i), pairs.get(i + 1) + expiries.get(i / 2));
    }
    return fields.toString();
  }

  /** XINFO STREAM FULL, without the radix tree statistics and consumer timestamps. */
  private String groups(String key) {
    String all = run("XINFO", "STREAM", key, "FULL", "COUNT", "0");
    return all.replaceAll("(?s)(radix-tree-(keys|nodes)|seen-time|active-time)\r\n:-?\\d+\r\n", "");
  }

  @Override
  public void close() {
    batch.close();
    runner.close();
  }
}
