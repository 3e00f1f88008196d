package dev.millrace.tools.backup.source;

import dev.millrace.tools.restore.ShardSlots;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A line of CLUSTER NODES. */
public record ClusterNode(List<String> fields) {
  private static final int FIRST_SLOT_FIELD = 8;

  public static List<ClusterNode> parse(String clusterNodes) {
    return clusterNodes
        .lines()
        .map(line -> new ClusterNode(List.of(line.split(" ", -1))))
        .filter(node -> node.fields.size() >= FIRST_SLOT_FIELD && !node.is("handshake"))
        .toList();
  }

  String id() {
    return fields.getFirst();
  }

  /** The IP address and the port. */
  String address() {
    return fields.get(1).replaceAll("@.*", "");
  }

  /** The announced host name and the port, or {@link #address} if there is no name. */
  String namedAddress() {
    String[] parts = fields.get(1).split(",", -1);
    return parts.length < 2 || parts[1].isEmpty() || parts[1].contains("=")
        ? address()
        : parts[1] + address().substring(address().lastIndexOf(':'));
  }

  public boolean is(String flag) {
    return List.of(fields.get(2).split(",", -1)).contains(flag);
  }

  public boolean isUp() {
    return fields.get(7).equals("connected") && !is("fail") && !is("noaddr");
  }

  List<ClusterNode> withReplicasAmong(List<ClusterNode> nodes) {
    return nodes.stream()
        .filter(node -> node.id().equals(id()) || node.fields.get(3).equals(id()))
        .toList();
  }

  BitSet slots() {
    return ShardSlots.parseRanges(slotFields());
  }

  boolean hasSlots() {
    return !slots().isEmpty();
  }

  /** The source's ID for each slot that is being imported. Only a node's own line has these. */
  Map<Integer, String> importing() {
    return openSlots("-<-");
  }

  /** The target's ID for each slot that is being migrated. Only a node's own line has these. */
  Map<Integer, String> migrating() {
    return openSlots("->-");
  }

  private Map<Integer, String> openSlots(String arrow) {
    return slotFields().stream()
        .filter(word -> word.contains(arrow))
        .map(word -> word.substring(1, word.length() - 1).split(arrow, -1))
        .collect(Collectors.toMap(parts -> Integer.valueOf(parts[0]), parts -> parts[1]));
  }

  /** A replica of Valkey repeats its master's open slots. */
  private List<String> slotFields() {
    return is("master") ? fields.subList(FIRST_SLOT_FIELD, fields.size()) : List.of();
  }
}
