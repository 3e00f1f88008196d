package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.keyspace.EvictionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The randomly chosen configuration of a simulated server. Limits such as the segment size are
 * small, so that a run needs only a few megabytes of writes to reach them.
 */
final class Settings {
  static final String DELAY = "repl-apply-delay";

  private static final int KB = 1024;

  /**
   * Maps the name of each randomized directive to a function that picks its value. All these
   * directives can be changed with CONFIG SET.
   */
  private static final SortedMap<String, Function<Draw, Object>> GENERATORS = new TreeMap<>();

  static {
    GENERATORS.put("appendonly", draw -> draw.oneIn(5) ? "no" : "yes");
    GENERATORS.put("appendfsync", draw -> draw.of("always", "everysec", "everysec", "no"));
    GENERATORS.put("aof-write-before-reply", draw -> draw.of("auto", "auto", "yes", "no"));
    GENERATORS.put("aof-segment-size", draw -> draw.logUniform(4 * KB, 64 * KB));
    GENERATORS.put(
        "aof-retention-size", draw -> draw.oneIn(4) ? "auto" : draw.logUniform(4 * KB, 256 * KB));
    GENERATORS.put("aof-retention-time", draw -> draw.oneIn(6) ? draw.between(1, 5) : 0);
    GENERATORS.put("aof-retention-grace", draw -> draw.of("0", "3", "600", "600"));
    GENERATORS.put("auto-aof-rewrite-min-size", draw -> draw.logUniform(8 * KB, 256 * KB));
    GENERATORS.put("auto-aof-rewrite-percentage", draw -> draw.of("0", "20", "100", "100"));
    GENERATORS.put("auto-aof-rewrite-postpone", draw -> draw.of("yes", "yes", "yes", "auto"));
    GENERATORS.put("rdb-key-save-delay", draw -> draw.oneIn(2) ? draw.logUniform(100, 4000) : 0);
    GENERATORS.put("save", draw -> draw.of("", "2 1", "3600 1"));
    GENERATORS.put(
        "snapshot-max-rate", draw -> draw.oneIn(3) ? draw.logUniform(256 * KB, 2048 * KB) : 0);
    GENERATORS.put("repl-backlog-size", draw -> draw.logUniform(16 * KB, 64 * KB));
    GENERATORS.put("repl-log-max-gap-percent", draw -> draw.oneIn(8) ? 50 : 0);
    GENERATORS.put(
        "repl-transfer-max-rate", draw -> draw.oneIn(4) ? draw.logUniform(512 * KB, 2048 * KB) : 0);

    GENERATORS.put("repl-timeout", draw -> draw.of("3", "5", "60"));
    GENERATORS.put("repl-diskless-load", draw -> draw.of("swapdb", "on-empty-db", "disabled"));
    // A larger base is sent while it is being written, and loaded while it arrives.
    GENERATORS.put("loading-process-events-interval-bytes", draw -> draw.oneIn(3) ? 2048 * KB : KB);
    GENERATORS.put("repl-rdb-channel", draw -> draw.of("yes", "no"));
    GENERATORS.put("repl-compression", draw -> draw.of("no", "no", "zstd"));
    GENERATORS.put("aof-compression", draw -> draw.of("no", "no", "yes"));
    GENERATORS.put(
        "client-output-buffer-limit",
        draw ->
            draw.of("normal 0 0 0", "normal 16kb 0 0")
                + draw.of(" replica 0 0 0", " replica 32kb 0 0"));
    GENERATORS.put("maxmemory", draw -> draw.oneIn(3) ? draw.logUniform(128 * KB, 1024 * KB) : 0);
    GENERATORS.put(
        "maxmemory-policy",
        draw ->
            draw.oneIn(10) ? "noeviction" : draw.of(List.of(EvictionPolicy.values())).configName());
    GENERATORS.put("activedefrag", draw -> draw.of("yes", "yes", "no"));
    GENERATORS.put("hash-max-listpack-entries", draw -> draw.of("4", "128"));
    GENERATORS.put("zset-max-listpack-entries", draw -> draw.of("4", "128"));
    GENERATORS.put("list-max-listpack-size", draw -> draw.of("4", "-2"));
    GENERATORS.put("lazyfree-lazy-user-flush", draw -> draw.of("yes", "no"));
    GENERATORS.put("shutdown-timeout", draw -> draw.of("0", "2"));
  }

  private static final List<String> FIXED =
      List.of(
          "enable-debug-command yes",
          "repl-ping-replica-period 1",
          "replica-full-sync-buffer-limit 1mb",
          "active-defrag-ignore-bytes 1",
          "active-defrag-threshold-lower 1");

  private final Map<String, String> values = new TreeMap<>();

  Settings(Draw draw) {
    GENERATORS.keySet().forEach(name -> randomize(name, draw));
    set(DELAY, "0");
  }

  Settings(Settings other) {
    values.putAll(other.values);
  }

  static List<String> names() {
    return List.copyOf(GENERATORS.keySet());
  }

  void randomize(String name, Draw draw) {
    set(name, Objects.requireNonNull(GENERATORS.get(name)).apply(draw).toString());
  }

  void set(String name, String value) {
    values.put(name, value);
  }

  String get(String name) {
    return Objects.requireNonNull(values.get(name), name);
  }

  boolean is(String name, String value) {
    return get(name).equals(value);
  }

  /** The numeric value of a setting; {@code Long.MAX_VALUE} for {@code auto}. */
  long number(String name) {
    return is(name, "auto") ? Long.MAX_VALUE : Long.parseLong(get(name));
  }

  boolean hasSavePoints() {
    return !is("save", "");
  }

  /** Whether the server has left its AOF on the disk for one in memory. */
  boolean keepsAofInMemory() {
    return is("appendonly", "no")
        && !hasSavePoints()
        && is("aof-retention-size", "auto")
        && is("aof-retention-time", "0");
  }

  /** Whether an automatic rewrite waits in a write peak of a few megabytes. */
  boolean postponesRewrites() {
    return is("appendonly", "yes")
        && is("auto-aof-rewrite-postpone", "yes")
        && !is("auto-aof-rewrite-percentage", "0")
        && is("aof-retention-size", "auto")
        && is("aof-retention-time", "0");
  }

  /** Whether {@code repl-apply-delay} is set. It affects only replicas. */
  boolean isDelayed() {
    return !is(DELAY, "0");
  }

  List<String> lines() {
    List<String> lines = new ArrayList<>(FIXED);
    values.forEach((name, value) -> lines.add(name + " " + (value.isEmpty() ? "\"\"" : value)));
    return lines;
  }

  @Override
  public String toString() {
    return values.toString();
  }
}
