package dev.millrace.engine.sentinel.watch;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server's parsed INFO reply.
 *
 * @param text the raw reply, possibly truncated
 * @param isMillrace whether it is a Millrace server, which supports extra commands
 * @param runId its run ID; empty if not reported
 * @param role null if not reported
 * @param replicas the replicas that a master lists
 * @param absent the replicas that a Millrace master lists as disconnected
 * @param following its last reported status as a replica
 * @param linkDownMillis how long a replica has been disconnected from its master
 * @param durableOffset its fsynced offset (Millrace only)
 * @param keys its key count; -1 if not reported
 * @param origin where its data and its configuration come from
 */
record InfoReport(
    String text,
    boolean isMillrace,
    String runId,
    @Nullable Role role,
    boolean isLoading,
    List<Listed> replicas,
    List<Listed> absent,
    Following following,
    long linkDownMillis,
    History history,
    long durableOffset,
    long keys,
    Origin origin) {
  /** The empty report used until a server's first INFO reply. */
  static final InfoReport NONE =
      new InfoReport(
          "",
          false,
          "",
          null,
          false,
          List.of(),
          List.of(),
          Following.UNKNOWN,
          0,
          History.UNKNOWN,
          0,
          -1,
          Origin.UNKNOWN);

  private static final int MAX_TEXT = 64 * 1024;
  private static final ReplicationId NO_ID = new ReplicationId("0".repeat(ReplicationId.LENGTH));

  /**
   * A replica as listed in its master's INFO.
   *
   * @param lagMillis the replication lag; only a Millrace master reports it
   */
  record Listed(String host, int port, long lagMillis) {}

  /**
   * Parses an INFO reply. A master does not report the replica-only fields, so those are copied
   * from the previous report.
   */
  static InfoReport read(String text, InfoReport before) {
    Map<String, String> fields = new HashMap<>();
    List<Listed> replicas = new ArrayList<>();
    List<Listed> absent = new ArrayList<>();
    long keys = text.contains("# Keyspace") ? 0 : -1;
    for (String line : text.split("\r\n", -1)) {
      int colon = line.indexOf(':');
      if (colon < 0) {
        continue;
      }
      String name = line.substring(0, colon);
      String value = line.substring(colon + 1);
      fields.put(name, value);
      if (isNumbered(name, "slave") && replicas.size() < Roster.LIMIT) {
        addListed(value, "lag_seconds=", replicas);
      } else if (isNumbered(name, "absent_replica") && absent.size() < Roster.LIMIT) {
        addListed(value, "absent_seconds=", absent);
      } else if (isNumbered(name, "db") && keys >= 0) {
        keys += Numbers.leading(part(value, "keys="));
      }
    }
    Role role = role(fields.getOrDefault("role", ""));
    boolean isReplica = role == Role.REPLICA;
    return new InfoReport(
        text.substring(0, Math.min(text.length(), MAX_TEXT)),
        fields.containsKey("millrace_version"),
        runId(fields.getOrDefault("run_id", "")),
        role,
        "1".equals(fields.get("loading")),
        List.copyOf(replicas),
        List.copyOf(absent),
        isReplica ? Following.read(fields, before.following) : before.following,
        number(fields, "master_link_down_since_seconds") * 1000,
        new History(
            historyId(fields, "master_replid"),
            number(fields, isReplica ? "slave_repl_offset" : "master_repl_offset"),
            historyId(fields, "master_replid2"),
            number(fields, "second_repl_offset")),
        number(fields, "log_durable_offset"),
        keys,
        Origin.read(fields));
  }

  /** Returns a copy with the replication IDs from a {@code MILLRACE HISTORY} reply. */
  InfoReport withHistory(Reply ids) {
    return new InfoReport(
        text,
        isMillrace,
        runId,
        role,
        isLoading,
        replicas,
        absent,
        following,
        linkDownMillis,
        history,
        durableOffset,
        keys,
        origin.withHistory(ids));
  }

  /** All current and earlier replication IDs that the server reports. */
  ReplicationHistory ids() {
    ReplicationId id = Objects.requireNonNullElse(ReplicationId.tryParse(history.id()), NO_ID);
    ReplicationHistory all = origin.allIds();
    return all == null
        ? ReplicationHistory.ofInfo(id, history.formerId(), history.formerEnd())
        : all.adopt(id, history.offset());
  }

  /** The same IDs as text, oldest first. */
  List<String> historyIds() {
    Stream<String> earlier = ids().earlier().reversed().stream().map(each -> each.id().hex());
    return Stream.concat(earlier, Stream.of(history.formerId(), history.id()))
        .filter(id -> !id.isEmpty())
        .toList();
  }

  /** The hosts of the server's replicas and of its master. */
  List<String> hosts() {
    List<String> hosts = new ArrayList<>();
    replicas.forEach(one -> hosts.add(one.host));
    if (!following.host().isEmpty()) {
      hosts.add(following.host());
    }
    return hosts;
  }

  private static String runId(String text) {
    return text.substring(0, Math.min(text.length(), Self.ID_LENGTH));
  }

  /**
   * Reads a replication ID field. An all-zero ID means none, and is returned as an empty string.
   */
  private static String historyId(Map<String, String> fields, String name) {
    String id = fields.getOrDefault(name, "");
    return id.matches("0*") ? "" : id;
  }

  private static @Nullable Role role(String word) {
    return word.startsWith("master") ? Role.MASTER : word.startsWith("slave") ? Role.REPLICA : null;
  }

  private static boolean isNumbered(String name, String kind) {
    return name.length() > kind.length()
        && name.startsWith(kind)
        && Character.isDigit(name.charAt(kind.length()));
  }

  /** Parses {@code ip=…,port=…,…}, or the {@code …,port,state} format of old servers. */
  private static void addListed(String value, String lagName, List<Listed> to) {
    String[] parts = value.split(",", -1);
    boolean isOld = !value.contains("ip=");
    if (isOld && parts.length < 3) {
      return;
    }
    String host = isOld ? parts[0] : part(value, "ip=");
    int port = Numbers.leadingInt(isOld ? parts[1] : part(value, "port="));
    // A port below 1 marks a backup or similar replication client that cannot be promoted.
    if (Announcements.isHost(host) && port > 0 && port <= Address.MAX_PORT) {
      to.add(new Listed(host, port, Numbers.leading(part(value, lagName)) * 1000));
    }
  }

  private static String part(String value, String name) {
    int from = value.indexOf(name);
    if (from < 0) {
      return "";
    }
    int end = value.indexOf(',', from);
    return value.substring(from + name.length(), end < 0 ? value.length() : end);
  }

  private static long number(Map<String, String> fields, String name) {
    return Numbers.leading(fields.getOrDefault(name, ""));
  }
}
