package dev.millrace.engine.cluster.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes packets in the format of Redis 7.0, which all later versions of Redis and
 * Valkey also accept. Numbers are big-endian, and strings are zero-padded.
 *
 * <pre>
 *     0 "RCmb"          4 int total length     8 short version, 1   10 short port
 *    12 short type     14 short gossip count
 *    16 long current epoch   24 long config epoch   32 long replication offset
 *    40 sender's ID [40]     80 slots [2048]: slot s is bit s & 7 of byte s >> 3
 *  2128 master's ID [40]   2168 IP [46]        2214 short extensions   2216 unused [22]
 *  2238 long offset of a hidden replica (Millrace only)
 *  2246 short other port   2248 short bus port 2250 short flags        2252 byte 0 ok, 1 fail
 *  2253 message flags [3]: 1 writes are paused, 2 vote though the master is up, 4 extensions follow
 *  2255 the last byte of those (Millrace only): 128 the sender is a hidden replica
 *  2256 the body
 *
 *  PING, PONG, MEET:   gossip entries, then extensions
 *    an entry:         0 ID [40]   40 int ping sent   44 int pong received (seconds)   48 IP [46]
 *                     94 short port   96 short bus port   98 short flags   100 short other port
 *                    102 unused [2]
 *    an extension:     see {@link ExtensionCodec}
 *  FAIL:               the node's ID [40]
 *  PUBLISH:            int channel length   int message length   channel   message
 *  UPDATE:             long config epoch   the node's ID [40]   slots [2048]
 *  MODULE:             ignored
 * </pre>
 */
public final class PacketCodec {
  /** The header length, which is also the minimum packet length. */
  public static final int HEADER_BYTES = 2256;

  /** The magic number at the start of every packet. */
  private static final int SIGNATURE = 'R' << 24 | 'C' << 16 | 'm' << 8 | 'b';

  private static final int VERSION = 1;
  private static final int SLOT_BYTES = 2048;
  private static final int IP_BYTES = 46;
  private static final int GOSSIP_BYTES = 104;

  private static final int PAUSED = 1;
  private static final int FORCED = 2;
  private static final int EXTENDED = 4;

  // Every server leaves a replica with offset 0 out of CLUSTER SLOTS. Failovers and slot moves need
  // the true offset, so a hidden replica sends that in bytes that other servers ignore.
  private static final int HIDDEN = 128;
  private static final int HIDDEN_AT = 2255;
  private static final int HIDDEN_OFFSET_AT = 2238;

  private static final int LENGTH_AT = 4;
  private static final int VERSION_AT = 8;
  private static final int TYPE_AT = 12;
  private static final int COUNT_AT = 14;
  private static final int SENDER_AT = 40;
  private static final int MASTER_AT = 2128;
  private static final int EXTENSIONS_AT = 2214;
  private static final int OTHER_PORT_AT = 2246;
  private static final int MESSAGE_FLAGS_AT = 2253;

  private PacketCodec() {}

  /**
   * Reads a packet's length from its first eight bytes. Returns at least {@value #HEADER_BYTES}, or
   * 0 if the bytes are invalid.
   */
  public static long length(int firstInt, int secondInt) {
    long length = secondInt & 0xffffffffL;
    return firstInt == SIGNATURE && length >= HEADER_BYTES ? length : 0;
  }

  // Writing

  public static byte[] encode(Packet packet) {
    Body body = packet.body();
    List<byte[]> extensions =
        body instanceof Body.Nodes nodes ? ExtensionCodec.encode(nodes.extensions()) : List.of();
    int extensionBytes = 0;
    for (byte[] extension : extensions) {
      extensionBytes += extension.length;
    }
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + bytes(body) + extensionBytes);
    putHeader(out, packet, extensions.size());
    switch (body) {
      case Body.Nothing _ -> {}
      case Body.Nodes nodes -> putNodes(out, nodes);
      case Body.Failure failure -> putText(out, failure.node(), NodeText.ID_LENGTH);
      case Body.Message message ->
          out.putInt(message.channel().length)
              .putInt(message.text().length)
              .put(message.channel())
              .put(message.text());
      case Body.Claim claim -> {
        out.putLong(claim.configEpoch());
        putText(out, claim.node(), NodeText.ID_LENGTH);
        putSlots(out, claim.slots());
      }
    }
    extensions.forEach(out::put);
    assert !out.hasRemaining() : "a packet of another length";
    return out.array();
  }

  private static int bytes(Body body) {
    return switch (body) {
      case Body.Nothing _ -> 0;
      case Body.Nodes nodes -> nodes.gossip().size() * GOSSIP_BYTES;
      case Body.Failure _ -> NodeText.ID_LENGTH;
      case Body.Message message ->
          Math.addExact(2 * Integer.BYTES + message.channel().length, message.text().length);
      case Body.Claim _ -> Long.BYTES + NodeText.ID_LENGTH + SLOT_BYTES;
    };
  }

  private static void putHeader(ByteBuffer out, Packet packet, int extensions) {
    Header header = packet.header();
    Body.Nodes nodes = packet.body() instanceof Body.Nodes some ? some : null;
    boolean extended = nodes != null && nodes.extensions().supported();
    out.putInt(SIGNATURE).putInt(out.capacity());
    out.putShort((short) VERSION).putShort((short) header.address().port());
    out.putShort((short) packet.type().number());
    out.putShort((short) (nodes == null ? 0 : nodes.gossip().size()));
    out.putLong(header.currentEpoch()).putLong(header.configEpoch());
    out.putLong(header.hidden() ? 0 : header.offset());
    putText(out, header.sender(), NodeText.ID_LENGTH);
    putSlots(out, header.slots());
    putText(out, header.master(), NodeText.ID_LENGTH);
    putText(out, header.address().ip(), IP_BYTES);
    out.putShort((short) extensions).position(OTHER_PORT_AT);
    out.putShort((short) header.address().otherPort());
    out.putShort((short) header.address().busPort());
    out.putShort((short) NodeFlag.bits(header.flags()));
    out.put((byte) (header.ok() ? 0 : 1));
    int messageFlags =
        (header.paused() ? PAUSED : 0) | (header.forced() ? FORCED : 0) | (extended ? EXTENDED : 0);
    out.put((byte) messageFlags).position(HEADER_BYTES);
    if (header.hidden()) {
      out.put(HIDDEN_AT, (byte) HIDDEN).putLong(HIDDEN_OFFSET_AT, header.offset());
    }
  }

  private static void putNodes(ByteBuffer out, Body.Nodes nodes) {
    for (Gossip known : nodes.gossip()) {
      putText(out, known.node(), NodeText.ID_LENGTH);
      out.putInt((int) known.pingSentSeconds()).putInt((int) known.pongReceivedSeconds());
      putText(out, known.address().ip(), IP_BYTES);
      out.putShort((short) known.address().port()).putShort((short) known.address().busPort());
      out.putShort((short) NodeFlag.bits(known.flags()));
      out.putShort((short) known.address().otherPort()).putShort((short) 0);
    }
  }

  private static void putSlots(ByteBuffer out, BitSet slots) {
    out.put(Arrays.copyOf(slots.toByteArray(), SLOT_BYTES));
  }

  private static void putText(ByteBuffer out, String text, int bytes) {
    out.put(Arrays.copyOf(text.getBytes(StandardCharsets.ISO_8859_1), bytes));
  }

  // Reading

  /**
   * Decodes a packet.
   *
   * @return null if it must be ignored: its version or type is unknown, or its length does not
   *     match its content
   */
  public static @Nullable Packet decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    PacketType type = PacketType.of(in.getShort(TYPE_AT) & 0xffff);
    if (type == null
        || in.getShort(VERSION_AT) != VERSION
        || in.getInt(LENGTH_AT) != bytes.length) {
      return null;
    }
    Header header = header(in);
    Body body = NodeText.isId(header.sender()) ? body(type, in.position(HEADER_BYTES)) : null;
    return body == null || in.hasRemaining() ? null : new Packet(type, header, body);
  }

  private static Header header(ByteBuffer in) {
    int port = in.getShort(VERSION_AT + 2) & 0xffff;
    in.position(COUNT_AT + 2);
    long currentEpoch = in.getLong();
    long configEpoch = in.getLong();
    long offset = in.getLong();
    assert in.position() == SENDER_AT;
    String sender = text(in, NodeText.ID_LENGTH);
    BitSet slots = slots(in);
    assert in.position() == MASTER_AT;
    String master = text(in, NodeText.ID_LENGTH);
    String ip = ip(in);
    in.position(OTHER_PORT_AT);
    int otherPort = in.getShort() & 0xffff;
    int busPort = in.getShort() & 0xffff;
    int flags = in.getShort();
    boolean ok = in.get() == 0;
    int messageFlags = in.get();
    boolean hidden = offset == 0 && (in.get(HIDDEN_AT) & HIDDEN) != 0;
    return new Header(
        sender,
        master,
        NodeFlag.of(flags),
        new Address(ip, port, otherPort, busPort),
        currentEpoch,
        configEpoch,
        hidden ? in.getLong(HIDDEN_OFFSET_AT) : offset,
        slots,
        ok,
        (messageFlags & PAUSED) != 0,
        (messageFlags & FORCED) != 0,
        hidden);
  }

  private static @Nullable Body body(PacketType type, ByteBuffer in) {
    return switch (type) {
      case PING, PONG, MEET -> nodes(in);
      case FAIL ->
          in.remaining() == NodeText.ID_LENGTH
              ? new Body.Failure(text(in, NodeText.ID_LENGTH))
              : null;
      case PUBLISH, PUBLISH_TO_SHARD -> message(in);
      case VOTE_REQUEST, VOTE, HANDOVER -> new Body.Nothing();
      case UPDATE ->
          in.remaining() == Long.BYTES + NodeText.ID_LENGTH + SLOT_BYTES ? claim(in) : null;
      case MODULE -> {
        in.position(in.limit());
        yield new Body.Nothing();
      }
    };
  }

  private static Body claim(ByteBuffer in) {
    long configEpoch = in.getLong();
    return new Body.Claim(text(in, NodeText.ID_LENGTH), configEpoch, slots(in));
  }

  private static @Nullable Body message(ByteBuffer in) {
    if (in.remaining() < 2 * Integer.BYTES) {
      return null;
    }
    long channelBytes = in.getInt() & 0xffffffffL;
    long textBytes = in.getInt() & 0xffffffffL;
    if (channelBytes + textBytes != in.remaining()) {
      return null;
    }
    byte[] channel = new byte[(int) channelBytes];
    byte[] text = new byte[(int) textBytes];
    in.get(channel).get(text);
    return new Body.Message(channel, text);
  }

  private static @Nullable Body nodes(ByteBuffer in) {
    int count = in.getShort(COUNT_AT) & 0xffff;
    if (in.remaining() < count * GOSSIP_BYTES) {
      return null;
    }
    List<Gossip> known = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      Gossip one = gossip(in);
      if (NodeText.isId(one.node())) {
        known.add(one);
      }
    }
    boolean extended = (in.get(MESSAGE_FLAGS_AT) & EXTENDED) != 0;
    int extensionCount = extended ? in.getShort(EXTENSIONS_AT) & 0xffff : 0;
    Extensions extensions = ExtensionCodec.decode(in, extended, extensionCount);
    return extensions == null ? null : new Body.Nodes(known, extensions);
  }

  private static Gossip gossip(ByteBuffer in) {
    String node = text(in, NodeText.ID_LENGTH);
    long pingSent = in.getInt() & 0xffffffffL;
    long pongReceived = in.getInt() & 0xffffffffL;
    String ip = ip(in);
    int port = in.getShort() & 0xffff;
    int busPort = in.getShort() & 0xffff;
    int flags = in.getShort();
    int otherPort = in.getShort() & 0xffff;
    in.getShort();
    return new Gossip(
        node,
        pingSent,
        pongReceived,
        new Address(ip, port, otherPort, busPort),
        NodeFlag.of(flags));
  }

  private static BitSet slots(ByteBuffer in) {
    byte[] bytes = new byte[SLOT_BYTES];
    in.get(bytes);
    return BitSet.valueOf(bytes);
  }

  private static String ip(ByteBuffer in) {
    String ip = text(in, IP_BYTES);
    return NodeText.isHost(ip) ? ip : "";
  }

  private static String text(ByteBuffer in, int bytes) {
    byte[] all = new byte[bytes];
    in.get(all);
    int end = 0;
    while (end < bytes && all[end] != 0) {
      end++;
    }
    return new String(all, 0, end, StandardCharsets.ISO_8859_1);
  }
}
