package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.client.Reply;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A parsed INFO reply. */
public record Info(Map<String, String> fields) {
  static final String[] COMMAND = {"INFO", "persistence", "replication", "memory", "stats"};

  public static Info of(Reply reply) throws IOException {
    if (!(reply instanceof Reply.Text text)) {
      throw new IOException("INFO replied " + reply);
    }
    Map<String, String> fields = new LinkedHashMap<>();
    text.text()
        .lines()
        .forEach(line -> {
          int colon = line.indexOf(':');
          if (colon > 0) {
            fields.put(line.substring(0, colon), line.substring(colon + 1));
          }
        });
    return new Info(fields);
  }

  public String text(String field) {
    return fields.getOrDefault(field, "");
  }

  public long number(String field) {
    return Long.parseLong(Objects.requireNonNull(fields.get(field), field));
  }

  public boolean is(String field, String value) {
    return text(field).equals(value);
  }

  public boolean isMaster() {
    return is("role", "master");
  }

  public boolean isLinkUp() {
    return is("master_link_status", "up");
  }

  public long offset() {
    return number("master_repl_offset");
  }

  /**
   * Returns the offset up to which writes have been applied. On a delayed replica it may be less
   * than {@link #offset}.
   */
  public long datasetOffset() {
    return fields.containsKey("repl_applied_offset") ? number("repl_applied_offset") : offset();
  }

  /**
   * Returns false while a load, a full sync or a rollback is in progress. During those operations
   * the dataset may not match {@link #offset}, and the server may replace its AOF.
   */
  public boolean isSettled() {
    return is("loading", "0")
        && !is("master_sync_in_progress", "1")
        && !is("master_rollback_in_progress", "1");
  }

  boolean listsOnline(Member replica) {
    return connected(replica.address())
        .anyMatch(line -> line.is("port", Member.PORT) && line.is("state", "online"));
  }

  /** The parsed {@code slaveN} lines of the replicas at this IP address. */
  public Stream<Info> connected(String address) {
    return replicas("slave", address);
  }

  /** The parsed {@code absent_replicaN} line of the replica at this IP address. */
  public Optional<Info> absent(String address) {
    return replicas("absent_replica", address).findFirst();
  }

  private Stream<Info> replicas(String prefix, String address) {
    return fields.entrySet().stream()
        .filter(field -> field.getKey().matches(prefix + "\\d+"))
        .map(field -> ofLine(field.getValue()))
        .filter(line -> line.is("ip", address));
  }

  private static Info ofLine(String line) {
    return new Info(
        Arrays.stream(line.split(",", -1))
            .map(pair -> pair.split("=", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1])));
  }
}
