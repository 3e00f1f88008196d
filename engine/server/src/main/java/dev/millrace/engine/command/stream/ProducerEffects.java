package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.value.StreamId;
import dev.millrace.engine.value.StreamType;

/**
 * Propagates idempotency records and their limits. Redis 7.0 has no command for them, and would
 * drop an XADD with IDMP. They are therefore sent as an XACK for a reserved group: other servers
 * find no such group and do nothing, without parsing the rest.
 *
 * <pre>
 * XACK key \\0idmp RECORD producer idempotent-id entry-id
 * XACK key \\0idmp LIMITS seconds records
 * </pre>
 */
final class ProducerEffects {
  private static final int KEY = 1;
  private static final int GROUP_ARGUMENT = 2;
  private static final int KIND = 3;
  private static final int RECORD_ARGC = 7;
  private static final int LIMITS_ARGC = 6;
  private static final byte[] XACK = StreamArguments.word("XACK");
  private static final byte[] GROUP = StreamArguments.word("\0idmp");
  private static final byte[] RECORD = StreamArguments.word("record");
  private static final byte[] LIMITS = StreamArguments.word("limits");

  private ProducerEffects() {}

  static void recorded(Call call, int producer, long key, int keyLength, StreamId id) {
    begin(call, RECORD_ARGC)
        .argument(RECORD)
        .argument(call.address(producer), call.length(producer))
        .argument(key, keyLength)
        .argumentId(id.millis, id.sequence);
  }

  static void limited(Call call, long durationSeconds, long records) {
    begin(call, LIMITS_ARGC).argument(LIMITS).argument(durationSeconds).argument(records);
  }

  private static Effects begin(Call call, int argc) {
    return call.effect(argc)
        .argument(XACK)
        .argument(call.address(KEY), call.length(KEY))
        .argument(GROUP);
  }

  /** Applies an XACK for an absent group if it is one of these effects. */
  static void apply(Call call, StreamType type, long entry, StreamId id) {
    if (!call.client().isMasterOrInternal() || !call.is(GROUP_ARGUMENT, GROUP)) {
      return;
    }
    long stream = type.forWriting(call.database(), entry, call.keyHash(KEY));
    if (call.argc() == RECORD_ARGC && call.is(KIND, RECORD)) {
      StreamArguments.id(call, KIND + 3, id);
      type.producers()
          .expire(stream, call.address(KIND + 1), call.length(KIND + 1), call.nowMillis());
      type.producers()
          .add(
              stream,
              call.address(KIND + 1),
              call.length(KIND + 1),
              call.address(KIND + 2),
              call.length(KIND + 2),
              id);
      call.changed();
    } else if (call.argc() == LIMITS_ARGC && call.is(KIND, LIMITS)) {
      type.producers().limit(stream, call.longArgument(KIND + 1), call.longArgument(KIND + 2));
      call.changed();
    }
  }
}
