package dev.millrace.engine.cluster.wire;

import io.netty.util.NetUtil;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes {@link Extensions}.
 *
 * <pre>
 *   0 int total length, a multiple of 8   4 short type   6 unused [2]   8 data
 *
 *   type 0 host name   1 node name   2 forgotten node: ID [40], long seconds   3 shard ID [40]
 *        4 client IPv4 address (Redis 8: secret [40])   5 client IPv6 address
 *        6 short client port   7 short client TLS port
 *        0x4d52 Millrace's slot record
 * </pre>
 *
 * <p>Stock servers log a warning for an unknown type. So a node that keeps a slot record says so in
 * the unused bytes of its shard ID, and the record is sent only to such nodes.
 */
final class ExtensionCodec {
  private static final int HEAD_BYTES = 8;
  private static final int HOSTNAME = 0;
  private static final int HUMAN_NAME = 1;
  private static final int FORGOTTEN = 2;
  private static final int SHARD_ID = 3;
  private static final int CLIENT_IPV4 = 4;
  private static final int CLIENT_IPV6 = 5;
  private static final int CLIENT_PORT = 6;
  private static final int CLIENT_TLS_PORT = 7;
  private static final int SLOT_RECORD = 0x4d52;
  private static final int SECRET_BYTES = 40;
  private static final byte[] ABSENT = {};

  private ExtensionCodec() {}

  /** Encodes each extension as a separate byte array. */
  static List<byte[]> encode(Extensions extensions) {
    List<byte[]> all = new ArrayList<>();
    Profile profile = extensions.profile();
    add(all, HOSTNAME, terminated(profile.hostname()));
    add(all, HUMAN_NAME, terminated(profile.humanName()));
    extensions
        .forgotten()
        .forEach((id, seconds) ->
            add(
                all,
                FORGOTTEN,
                ByteBuffer.allocate(NodeText.ID_LENGTH + Long.BYTES)
                    .put(bytes(id))
                    .putLong(seconds)
                    .array()));
    int mark = extensions.slotRecord().isPresent() ? SLOT_RECORD : 0;
    add(all, SHARD_ID, mark, bytes(extensions.shardId()));
    add(all, SLOT_RECORD, terminated(extensions.slotRecord().orElse("")));
    add(all, CLIENT_IPV4, terminated(profile.clientIpv4()));
    add(all, CLIENT_IPV6, terminated(profile.clientIpv6()));
    add(all, CLIENT_PORT, bytes(profile.clientPort()));
    add(all, CLIENT_TLS_PORT, bytes(profile.clientTlsPort()));
    return all;
  }

  private static void add(List<byte[]> all, int type, byte[] data) {
    add(all, type, 0, data);
  }

  private static void add(List<byte[]> all, int type, int unused, byte[] data) {
    if (data.length > 0) {
      int length = HEAD_BYTES + Math.ceilDiv(data.length, 8) * 8;
      all.add(
          ByteBuffer.allocate(length)
              .putInt(length)
              .putShort((short) type)
              .putShort((short) unused)
              .put(data)
              .array());
    }
  }

  private static byte[] terminated(String text) {
    return text.isEmpty() ? ABSENT : bytes(text + '\0');
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static byte[] bytes(int port) {
    return port == 0 ? ABSENT : ByteBuffer.allocate(Short.BYTES).putShort((short) port).array();
  }

  /**
   * Reads {@code count} extensions, ignoring unknown and invalid ones; null if a length is wrong.
   */
  static @Nullable Extensions decode(ByteBuffer in, boolean supported, int count) {
    Map<Integer, byte[]> byType = new HashMap<>();
    Map<String, Long> forgotten = new LinkedHashMap<>();
    boolean keepsRecord = false;
    for (int i = 0; i < count; i++) {
      int length = in.remaining() < HEAD_BYTES ? 0 : in.getInt();
      if (length < HEAD_BYTES || length % 8 != 0 || length - Integer.BYTES > in.remaining()) {
        return null;
      }
      int type = Short.toUnsignedInt(in.getShort());
      keepsRecord |= in.getShort() == SLOT_RECORD && type == SHARD_ID;
      byte[] data = new byte[length - HEAD_BYTES];
      in.get(data);
      if (type != FORGOTTEN) {
        byType.put(type, data);
      } else if (data.length == NodeText.ID_LENGTH + Long.BYTES && !id(data).isEmpty()) {
        forgotten.put(id(data), ByteBuffer.wrap(data).getLong(NodeText.ID_LENGTH));
      }
    }
    String shardId = id(byType.getOrDefault(SHARD_ID, ABSENT));
    boolean hasSecret = byType.getOrDefault(CLIENT_IPV4, ABSENT).length == SECRET_BYTES;
    Optional<String> record =
        keepsRecord
            ? Optional.of(text(byType.getOrDefault(SLOT_RECORD, ABSENT)))
            : Optional.empty();
    return new Extensions(supported, profile(byType), shardId, forgotten, hasSecret, record);
  }

  private static Profile profile(Map<Integer, byte[]> byType) {
    String hostname = text(byType.getOrDefault(HOSTNAME, ABSENT));
    String humanName = text(byType.getOrDefault(HUMAN_NAME, ABSENT));
    String ipv4 = text(byType.getOrDefault(CLIENT_IPV4, ABSENT));
    String ipv6 = text(byType.getOrDefault(CLIENT_IPV6, ABSENT));
    return new Profile(
        NodeText.isHostname(hostname) ? hostname : "",
        humanName.chars().allMatch(c -> c > ' ') ? humanName : "",
        NetUtil.isValidIpV4Address(ipv4) ? ipv4 : "",
        NodeText.isHost(ipv6) ? ipv6 : "",
        port(byType.getOrDefault(CLIENT_PORT, ABSENT)),
        port(byType.getOrDefault(CLIENT_TLS_PORT, ABSENT)));
  }

  private static String text(byte[] data) {
    String all = new String(data, StandardCharsets.ISO_8859_1);
    int end = all.indexOf('\0');
    return end < 0 ? "" : all.substring(0, end);
  }

  private static String id(byte[] data) {
    String id =
        new String(data, 0, Math.min(data.length, NodeText.ID_LENGTH), StandardCharsets.ISO_8859_1);
    return NodeText.isId(id) ? id : "";
  }

  private static int port(byte[] data) {
    return data.length == 0 ? 0 : Short.toUnsignedInt(ByteBuffer.wrap(data).getShort());
  }
}
