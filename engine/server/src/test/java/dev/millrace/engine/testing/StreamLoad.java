package dev.millrace.engine.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates random Redis 8.8 stream commands. The commands use only a few keys and IDs, so that
 * consumer groups, pending entries and trimming interact. The replies do not depend on the clock,
 * except for idle times.
 *
 * <p>Owned by: the test's thread.
 */
public final class StreamLoad {
  /** The keys that the commands use. */
  public static final List<String> KEYS = List.of("events:0", "events:1");

  /** The groups that the commands use. */
  public static final List<String> GROUPS = List.of("g0", "g1");

  private final SplittableRandom random;
  private int newest;

  public StreamLoad(long seed) {
    random = new SplittableRandom(seed);
  }

  /** Returns a random command that Redis 7.0 and Valkey support. */
  public Object[] common() {
    String key = any(KEYS);
    String group = key + " " + any(GROUPS);
    return arguments(
        switch (random.nextInt(16)) {
          case 0 -> "XGROUP CREATE " + group + any(" 0", " $") + " MKSTREAM";
          case 1, 2, 3, 4 ->
              "XREADGROUP GROUP "
                  + any(GROUPS)
                  + consumer()
                  + " COUNT "
                  + (1 + random.nextInt(6))
                  + any("", "", "", " NOACK")
                  + " STREAMS "
                  + key
                  + " >";
          case 5 -> "XACK " + group + id() + id();
          case 6 -> "XDEL " + key + id();
          case 7 -> "XCLAIM " + group + consumer() + " 0" + id() + id();
          case 8 -> any("XPENDING " + group, "XINFO GROUPS " + key, "XREAD STREAMS " + key + " +");
          default -> "XADD " + key + " " + ++newest + "-0 n " + newest;
        });
  }

  /**
   * Like {@link #common}, but also returns commands that need Redis 8.8. For XNACK and XREADGROUP
   * CLAIM, see {@link #releasing}.
   */
  public Object[] later() {
    String key = any(KEYS);
    String references = any(" KEEPREF", " DELREF", " ACKED");
    return switch (random.nextInt(16)) {
      case 0 -> arguments("XDELEX " + key + references + " IDS 2" + id() + id());
      case 1, 2 ->
          arguments(
              "XACKDEL " + key + " " + any(GROUPS) + references + " IDS 3" + id() + id() + id());
      case 3 -> arguments("XTRIM " + key + trim() + references);
      case 4 -> arguments("XADD " + key + references + trim() + " " + ++newest + "-0 n 1");
      default -> common();
    };
  }

  /**
   * Whether Redis 8.8.0 replicates this command correctly. Redis replicas diverge in two cases: an
   * approximate MINID trim with DELREF or ACKED, and an XDELEX that only removes consumer group
   * references.
   */
  public static boolean isPropagatedExactlyByRedis(Object[] command) {
    List<Object> arguments = List.of(command);
    boolean approximateId = arguments.contains("MINID") && arguments.contains("~");
    return arguments.contains("DELREF")
        ? !approximateId && !arguments.contains("XDELEX")
        : !(approximateId && arguments.contains("ACKED"));
  }

  /**
   * Returns a random command that releases pending entries (XNACK) or claims idle ones (XREADGROUP
   * CLAIM).
   */
  public Object[] releasing() {
    String key = any(KEYS);
    return arguments(
        random.nextInt(3) > 0
            ? "XNACK "
                + key
                + " "
                + any(GROUPS)
                + any(" SILENT", " FAIL", " FATAL")
                + " IDS 2"
                + id()
                + id()
                + any("", " FORCE", " RETRYCOUNT 3")
            : "XREADGROUP GROUP "
                + any(GROUPS)
                + consumer()
                + " COUNT 2 CLAIM 0 STREAMS "
                + key
                + " >");
  }

  /**
   * The entries, groups and pending entries of all keys, excluding time-dependent and
   * version-dependent fields.
   */
  public static List<String> contents(RespClient client) {
    List<String> contents = new ArrayList<>();
    for (String key : KEYS) {
      contents.add(client.text("XRANGE", key, "-", "+"));
      for (String group : GROUPS) {
        if (client.call("XPENDING", key, group, "-", "+", 1_000_000) instanceof List<?> pending) {
          for (Object each : pending) {
            List<?> parts = (List<?>) each;
            Object id = parts.get(0);
            // If the pending entry was deleted from the stream, compare only its ID. Its other
            // fields may differ, because an XNACK of a deleted entry is not propagated to stock
            // replicas.
            boolean deleted = List.of().equals(client.call("XRANGE", key, id, id));
            contents.add(
                key
                    + " "
                    + group
                    + " "
                    + RespClient.render(
                        deleted ? List.of(id) : List.of(id, parts.get(1), parts.get(3))));
          }
        }
      }
    }
    return contents;
  }

  private String trim() {
    String operator = any("", "", " ~");
    return random.nextBoolean()
        ? " MAXLEN" + operator + " " + random.nextInt(5, 25)
        : " MINID" + operator + " " + Math.max(0, newest - random.nextInt(10, 50));
  }

  private String id() {
    return " " + Math.max(1, newest - random.nextInt(30)) + "-0";
  }

  private String consumer() {
    return any(" c0", " c1", " c2");
  }

  private String any(String... choices) {
    return any(List.of(choices));
  }

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static Object[] arguments(String line) {
    return line.split(" ", -1);
  }
}
