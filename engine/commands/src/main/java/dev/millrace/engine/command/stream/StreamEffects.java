package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.value.stream.StreamConsumer;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamPending;
import java.nio.charset.StandardCharsets;

/**
 * Builds the Redis 7.0 commands that are propagated for consumer group reads, claims, deletions and
 * trims.
 */
final class StreamEffects {
  private static final byte[] XCLAIM = bytes("XCLAIM");
  private static final byte[] XACK = bytes("XACK");
  private static final byte[] XDEL = bytes("XDEL");
  private static final byte[] XTRIM = bytes("XTRIM");
  private static final byte[] MAXLEN = bytes("MAXLEN");
  private static final byte[] XGROUP = bytes("XGROUP");
  private static final byte[] SETID = bytes("SETID");
  private static final byte[] CREATECONSUMER = bytes("CREATECONSUMER");
  private static final byte[] ENTRIESREAD = bytes("ENTRIESREAD");
  private static final byte[] ZERO = bytes("0");
  private static final byte[] TIME = bytes("TIME");
  private static final byte[] RETRYCOUNT = bytes("RETRYCOUNT");
  private static final byte[] FORCE = bytes("FORCE");
  private static final byte[] JUSTID = bytes("JUSTID");
  private static final byte[] LASTID = bytes("LASTID");

  private StreamEffects() {}

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /**
   * Propagates an XCLAIM with the entry's consumer, delivery time and count, and the group's last
   * ID.
   */
  static void claimed(Call call, int key, long group, long pending) {
    claimed(call, key, group, pending, 0);
  }

  /**
   * Propagates an XCLAIM for one pending entry.
   *
   * @param idArgument the index of the client's ID argument, which is copied verbatim; or 0 to take
   *     the ID from the pending entry
   */
  static void claimed(Call call, int key, long group, long pending, int idArgument) {
    long consumer = StreamPending.consumer(pending);
    Effects effect =
        begin(call, 14, XCLAIM, key, group)
            .argument(StreamConsumer.nameAddress(consumer), StreamConsumer.nameLength(consumer))
            .argument(ZERO);
    if (idArgument > 0) {
      effect.argument(call.address(idArgument), call.length(idArgument));
    } else {
      effect.argumentId(StreamPending.millis(pending), StreamPending.sequence(pending));
    }
    effect
        .argument(TIME)
        .argument(StreamPending.storedMillis(pending))
        .argument(RETRYCOUNT)
        .argument(StreamPending.deliveries(pending))
        .argument(FORCE)
        .argument(JUSTID)
        .argument(LASTID)
        .argumentId(StreamGroup.lastMillis(group), StreamGroup.lastSequence(group));
  }

  /**
   * Propagates the consumer group's read position as XGROUP SETID. If the entries-read counter has
   * overflowed, which can happen after XSETID, it is sent as "unknown". Replicas would reject the
   * overflowed value.
   */
  static void advanced(Call call, int key, long group) {
    call.effect(7)
        .argument(XGROUP)
        .argument(SETID)
        .argument(call.address(key), call.length(key))
        .argument(StreamGroup.nameAddress(group), StreamGroup.nameLength(group))
        .argumentId(StreamGroup.lastMillis(group), StreamGroup.lastSequence(group))
        .argument(ENTRIESREAD)
        .argument(Math.max(StreamGroup.UNKNOWN, StreamGroup.entriesRead(group)));
  }

  /** Propagates the implicit creation of a consumer. */
  static void consumerCreated(Call call, int key, long group, long consumer) {
    call.effect(5)
        .argument(XGROUP)
        .argument(CREATECONSUMER)
        .argument(call.address(key), call.length(key))
        .argument(StreamGroup.nameAddress(group), StreamGroup.nameLength(group))
        .argument(StreamConsumer.nameAddress(consumer), StreamConsumer.nameLength(consumer));
  }

  static void acknowledged(Call call, int key, long group, StreamId id) {
    begin(call, 4, XACK, key, group).argumentId(id.millis, id.sequence);
  }

  static void deleted(Call call, int key, StreamId id) {
    call.effect(3)
        .argument(XDEL)
        .argument(call.address(key), call.length(key))
        .argumentId(id.millis, id.sequence);
  }

  static void trimmed(Call call, int key, long length) {
    call.effect(4)
        .argument(XTRIM)
        .argument(call.address(key), call.length(key))
        .argument(MAXLEN)
        .argument(length);
  }

  private static Effects begin(Call call, int argc, byte[] name, int key, long group) {
    return call.effect(argc)
        .argument(name)
        .argument(call.address(key), call.length(key))
        .argument(StreamGroup.nameAddress(group), StreamGroup.nameLength(group));
  }
}
