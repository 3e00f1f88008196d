package dev.millrace.engine.command.stream;

import static dev.millrace.engine.command.stream.ReservedGroup.FIRST;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamProducers;
import dev.millrace.engine.value.stream.StreamType;

/**
 * Replicates the deduplication records of {@code XADD IDMP} (idempotent producers), and their
 * retention limits. Redis 7.0 would reject the IDMP option, so each change is encoded as a special
 * XACK; see {@link ReservedGroup}.
 */
final class ProducerEffects {
  private static final int KEY = 1;
  private static final byte[] RECORD = StreamArguments.word(ReservedGroup.RECORD);
  private static final byte[] LIMITS = StreamArguments.word(ReservedGroup.LIMITS);
  private static final byte[] COUNTERS = StreamArguments.word(ReservedGroup.COUNTERS);

  private ProducerEffects() {}

  static void recorded(Call call, int producer, long key, int keyLength, StreamId id) {
    ReservedGroup.effect(call, ReservedGroup.RECORD, 3)
        .argument(call.address(producer), call.length(producer))
        .argument(key, keyLength)
        .argumentId(id.millis, id.sequence);
  }

  static void limited(Call call, long durationSeconds, long records) {
    ReservedGroup.effect(call, ReservedGroup.LIMITS, 2).argument(durationSeconds).argument(records);
  }

  /**
   * Decodes and applies a change to the {@code XADD IDMP} state, which is replicated as an XACK on
   * the {@link ReservedGroup}. Ignores any other XACK.
   */
  static void apply(Call call, StreamType type, long entry, StreamId id) {
    StreamProducers producers = type.producers();
    if (ReservedGroup.isEffect(call, RECORD, 3)) {
      StreamArguments.id(call, FIRST + 2, id);
      long stream = change(call, type, entry);
      long name = call.address(FIRST);
      producers.expire(stream, name, call.length(FIRST), call.nowMillis());
      producers.add(
          stream, name, call.length(FIRST), call.address(FIRST + 1), call.length(FIRST + 1), id);
    } else if (ReservedGroup.isEffect(call, LIMITS, 2)) {
      producers.limit(
          change(call, type, entry), call.longArgument(FIRST), call.longArgument(FIRST + 1));
    } else if (ReservedGroup.isEffect(call, COUNTERS, 2)) {
      producers.counters(
          change(call, type, entry), call.longArgument(FIRST), call.longArgument(FIRST + 1));
    }
  }

  private static long change(Call call, StreamType type, long entry) {
    call.changed();
    return type.forWriting(call.database(), entry, call.keyHash(KEY));
  }
}
