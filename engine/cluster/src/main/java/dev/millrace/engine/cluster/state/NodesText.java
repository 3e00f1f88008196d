package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.NodeText;
import dev.millrace.engine.cluster.wire.Profile;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads and writes the text format of CLUSTER NODES and nodes.conf. The file has an extra line with
 * the epochs.
 *
 * <pre>
 *   id ip:port@busport[,hostname] flags master|- ping-sent pong-received epoch connected|disconnected
 *       slot first-last … [slot-&gt;-target-id] [slot-&lt;-source-id]
 *   vars currentEpoch n lastVoteEpoch n [unclaimed:first last] … [syncedEpoch n]
 *       [masterImport:id:first last] … [voters:id 1] …
 * </pre>
 *
 * <p>In the file, {@code name=value} fields may follow the host name, as in Redis 7.2. Only the
 * shard ID and the second client port are read. A replica adds the variables of {@link MasterData}
 * and {@link MasterImports}. Redis and Valkey skip unknown variables. Earlier Millrace releases
 * skip them only if the value is a number.
 */
public final class NodesText {
  private static final int FIELDS_MIN = 8;

  /**
   * The prefix of the nodes.conf variables that list unclaimed slots. A slot is unclaimed if its
   * last known owner has stopped announcing it.
   *
   * <p>Without this list, a restarted node would assume that the old owner still has the slot. It
   * could spread that mistake in an UPDATE packet. The packet would carry the old owner's latest
   * config epoch, and so could take the slot from the real owner.
   */
  private static final String UNCLAIMED = "unclaimed:";

  /** Names a node with voters, whose shard gets no vote even if it is down at a restart. */
  private static final String VOTERS = "voters:";

  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private final ClusterView known;

  private final boolean busUsesTls;

  NodesText(ClusterView known, boolean busUsesTls) {
    this.busUsesTls = busUsesTls;
    this.known = known;
  }

  // Writing

  /** The content of nodes.conf. */
  String file() {
    StringBuilder out = new StringBuilder();
    for (Node node : known.nodes.all()) {
      if (node.isKnown()) {
        appendToFile(out, node);
      }
    }
    out.append("vars currentEpoch ").append(known.currentEpoch);
    out.append(" lastVoteEpoch ").append(known.lastVoteEpoch);
    for (SlotRange range : SlotRange.of(known.slots.unclaimed())) {
      out.append(' ').append(UNCLAIMED).append(range.first()).append(' ').append(range.last());
    }
    for (Node node : known.nodes.all()) {
      if (node.hasVoters()) {
        out.append(' ').append(VOTERS).append(node.id()).append(" 1");
      }
    }
    if (known.stored.isKept()) {
      // An earlier release ignores this variable, and drops it.
      out.append(" slotRecord 1");
    }
    if (known.self().isReplica()) {
      known.masterData.syncedEpoch().ifPresent(epoch -> out.append(" syncedEpoch ").append(epoch));
      known.masterImports.variables().forEach(variable -> out.append(' ').append(variable));
    }
    return out.append('\n').toString();
  }

  /** Returns an earlier output of {@link #file}, with the epochs of elections as they are now. */
  String withCurrentEpochs(String file) {
    return file.replaceFirst(
        "(?m)^vars currentEpoch \\d+ lastVoteEpoch \\d+",
        "vars currentEpoch " + known.currentEpoch + " lastVoteEpoch " + known.lastVoteEpoch);
  }

  /** Formats one line per node, using the addresses known on the cluster bus. */
  public String all() {
    return all(NodesText::busEndpoint);
  }

  /**
   * Formats one line per node.
   *
   * @param endpoint returns the {@code ip:port} to show for a node
   */
  public String all(Function<Node, String> endpoint) {
    StringBuilder out = new StringBuilder();
    known.nodes.all().forEach(node -> append(out, node, endpoint.apply(node)));
    return out.toString();
  }

  /** Formats the line for one node, without the newline. */
  public String line(Node node, String endpoint) {
    StringBuilder out = new StringBuilder();
    append(out, node, endpoint);
    return out.substring(0, out.length() - 1);
  }

  private static String busEndpoint(Node node) {
    return node.address().ip() + ":" + node.address().port();
  }

  private String fileFields(Node node) {
    int otherPort = node.lastAddress().otherPort();
    String port = otherPort == 0 ? "" : (busUsesTls ? ",tcp-port=" : ",tls-port=") + otherPort;
    return node.shardId().equals(node.shard().id()) ? port : port + ",shard-id=" + node.shardId();
  }

  /**
   * Appends a node's nodes.conf line. The line keeps the last known address even if another node
   * has taken it, so that the address is tried again after a restart.
   */
  private void appendToFile(StringBuilder out, Node node) {
    Address last = node.lastAddress();
    Set<NodeFlag> flags = EnumSet.copyOf(node.flags);
    if (!last.ip().isEmpty()) {
      flags.remove(NodeFlag.NO_ADDRESS);
    }
    append(
        out, node, last.ip() + ":" + last.port() + "@" + last.busPort(), fileFields(node), flags);
  }

  private void append(StringBuilder out, Node node, String endpoint) {
    append(out, node, endpoint + "@" + node.address().busPort(), "", node.flags);
  }

  private void append(
      StringBuilder out, Node node, String address, String fields, Set<NodeFlag> flags) {
    out.append(node.id()).append(' ').append(address);
    if (!node.hostname().isEmpty() || !fields.isEmpty()) {
      out.append(',').append(node.hostname()).append(fields);
    }
    Node master = node.master();
    out.append(' ').append(words(flags)).append(' ').append(master == null ? "-" : master.id());
    out.append(' ').append(node.pingSentMillis).append(' ').append(node.pongReceivedMillis);
    out.append(' ').append(node.configEpoch());
    boolean connected = node.outbound() != null || node.is(NodeFlag.MYSELF);
    out.append(connected ? " connected" : " disconnected");
    for (SlotRange range : SlotRange.of(node.slots)) {
      out.append(' ').append(range);
    }
    if (node.is(NodeFlag.MYSELF)) {
      appendOpenSlots(out);
    }
    out.append('\n');
  }

  private static String words(Set<NodeFlag> flags) {
    Set<NodeFlag> others = EnumSet.copyOf(flags);
    others.remove(NodeFlag.MYSELF);
    List<String> words = new ArrayList<>();
    words.add(flags.contains(NodeFlag.MYSELF) ? NodeFlag.MYSELF.label() : "");
    others.forEach(flag -> words.add(flag.label()));
    String text = words.stream().filter(word -> !word.isEmpty()).collect(Collectors.joining(","));
    return text.isEmpty() ? "noflags" : text;
  }

  private void appendOpenSlots(StringBuilder out) {
    for (int slot = 0; slot < SlotTable.SLOTS; slot++) {
      Node to = known.slots.migratingTo(slot);
      Node from = known.slots.importingFrom(slot);
      if (to != null) {
        out.append(" [").append(slot).append("->-").append(to.id()).append(']');
      } else if (from != null) {
        out.append(" [").append(slot).append("-<-").append(from.id()).append(']');
      }
    }
  }

  // Reading

  /**
   * Loads the content of nodes.conf.
   *
   * @throws NodesFileException if it is malformed, with the line number and the reason
   */
  void read(String text, World world) throws NodesFileException {
    String content = text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    String[] lines = content.split("\r\n|[\r\n]", -1);
    for (int i = 0; i < lines.length; i++) {
      List<String> words = words(lines[i]);
      try {
        if (words.isEmpty()) {
          continue;
        }
        if (words.getFirst().equalsIgnoreCase("vars")) {
          readVariables(words);
        } else {
          readNode(words, world);
        }
      } catch (NodesFileException | NumberFormatException e) {
        throw new NodesFileException("line " + (i + 1) + ": " + e.getMessage());
      }
    }
    if (!known.nodes.hasSelf()) {
      throw new NodesFileException("no line has the myself flag");
    }
    known.observeEpoch(known.nodes.greatestConfigEpoch());
  }

  private static List<String> words(String line) {
    String stripped = line.strip();
    return stripped.isEmpty() ? List.of() : List.of(stripped.split("\\s+", -1));
  }

  private void readVariables(List<String> words) throws NodesFileException {
    if (words.size() % 2 == 0) {
      throw new NodesFileException("a value is missing");
    }
    for (int i = 1; i < words.size(); i += 2) {
      long value = Long.parseUnsignedLong(words.get(i + 1));
      switch (words.get(i).toLowerCase(java.util.Locale.ROOT)) {
        case "currentepoch" -> known.currentEpoch = value;
        case "lastvoteepoch" -> known.lastVoteEpoch = value;
        case "slotrecord" -> known.isFileOfEarlierRelease = false;
        case "syncedepoch" -> known.masterData.synced(value);
        case String name when name.startsWith(UNCLAIMED) -> {
          for (int slot : SlotRange.parse(name.substring(UNCLAIMED.length()) + "-" + value)) {
            known.slots.claimed(slot, false);
          }
        }
        case String name when name.startsWith(VOTERS) -> {
          Node node = known.nodes.find(words.get(i).substring(VOTERS.length()));
          if (node != null && !node.is(NodeFlag.MYSELF)) {
            node.keeping = Node.Keeping.RECORD;
          }
        }
        default -> known.masterImports.readVariable(words.get(i), value);
      }
    }
  }

  private Node node(String id, World world) throws NodesFileException {
    if (!NodeText.isId(id)) {
      throw new NodesFileException(id + " is not a valid node ID");
    }
    Node node = known.nodes.find(id);
    if (node == null) {
      node = new Node(id, Set.of(), world.now());
      known.nodes.add(node);
    }
    return node;
  }

  private void readNode(List<String> words, World world) throws NodesFileException {
    if (words.size() < FIELDS_MIN) {
      throw new NodesFileException("a node line needs at least " + FIELDS_MIN + " fields");
    }
    Node node = node(words.get(0), world);
    String[] addressFields = words.get(1).split(",", -1);
    node.address(address(addressFields[0]));
    node.profile(
        Profile.of(
            addressFields.length > 1 && !addressFields[1].contains("=") ? addressFields[1] : "",
            ""));
    for (String field : addressFields) {
      readField(node, field);
    }
    for (String word : words.get(2).split(",", -1)) {
      node.flags.addAll(flag(word));
    }
    if (node.is(NodeFlag.MYSELF)) {
      known.nodes.self(node);
    }
    if (!words.get(3).equals("-")) {
      node.setMaster(node(words.get(3), world));
    }
    node.pingSentMillis = words.get(4).equals("0") ? 0 : world.now();
    node.pongReceivedMillis = words.get(5).equals("0") ? 0 : world.now();
    node.failedMillis = node.hasFailed() ? world.now() : 0;
    node.configEpoch = node.master() != null ? 0 : Long.parseUnsignedLong(words.get(6));
    for (String word : words.subList(FIELDS_MIN, words.size())) {
      if (word.startsWith("[")) {
        readOpenSlot(word, world);
      } else {
        for (int slot : SlotRange.parse(word)) {
          known.slots.assign(slot, node);
        }
      }
    }
  }

  private void readField(Node node, String field) {
    String value = field.substring(field.indexOf('=') + 1);
    if (field.startsWith("shard-id=") && NodeText.isId(value)) {
      node.shardId(value);
    } else if (field.startsWith("tls-port=") || field.startsWith("tcp-port=")) {
      // A node can have two client ports, TLS and plain. One was already parsed from the line's
      // ip:port. This tls-port or tcp-port field supplies the other.
      Address read = node.address();
      int port = Integer.parseInt(value);
      boolean matchesBusTls = field.startsWith("tls") == busUsesTls && port != 0;
      node.address(
          new Address(
              read.ip(),
              matchesBusTls ? port : read.port(),
              matchesBusTls ? read.port() : port,
              read.busPort()));
    }
  }

  private static Address address(String text) throws NodesFileException {
    int colon = text.lastIndexOf(':');
    if (colon < 0) {
      throw new NodesFileException(text + " is not a valid address with a port");
    }
    String[] ports = text.substring(colon + 1).split("@", -1);
    int port = Integer.parseInt(ports[0]);
    int busPort = ports.length > 1 ? Integer.parseInt(ports[1]) : port + Address.BUS_PORT_OFFSET;
    return new Address(text.substring(0, colon), port, 0, busPort);
  }

  private static Set<NodeFlag> flag(String word) throws NodesFileException {
    for (NodeFlag flag : NodeFlag.values()) {
      if (!flag.label().isEmpty() && flag.label().equalsIgnoreCase(word)) {
        return Set.of(flag);
      }
    }
    if (word.equalsIgnoreCase("noflags")) {
      return Set.of();
    }
    throw new NodesFileException("unknown node flag " + word);
  }

  /** Parses a migrating slot, {@code [93->-id]}, or an importing slot, {@code [93-<-id]}. */
  private void readOpenSlot(String word, World world) throws NodesFileException {
    int arrow = word.indexOf('-');
    if (arrow < 0 || word.length() < arrow + 4 || !word.endsWith("]")) {
      throw new NodesFileException(word + " is not a valid migrating or importing slot");
    }
    int slot = SlotRange.slot(word.substring(1, arrow));
    Node other = node(word.substring(arrow + 3, word.length() - 1), world);
    if (word.charAt(arrow + 1) == '>') {
      known.slots.setMigrating(slot, other);
    } else {
      known.slots.setImporting(slot, other);
    }
  }
}
