package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Effects;

/**
 * Replicates stream changes that have no Redis 7.0 command, by encoding them as an XACK on a
 * reserved group name. Redis and Valkey find no such group and ignore the command without parsing
 * the rest.
 *
 * <pre>
 * XACK key \\0idmp RECORD producer idempotent-id entry-id
 * XACK key \\0idmp LIMITS seconds records
 * XACK key \\0idmp COUNTERS added duplicates
 * XACK key \\0idmp RELEASE group entry-id rank deliveries
 * </pre>
 */
public final class ReservedGroup {
  public static final String NAME = "\0idmp";
  public static final String RECORD = "record";
  public static final String LIMITS = "limits";
  public static final String COUNTERS = "counters";
  static final String RELEASE = "release";

  /** The index of the first argument after the keyword (RECORD, LIMITS, COUNTERS or RELEASE). */
  static final int FIRST = 4;

  private static final byte[] NAME_BYTES = StreamArguments.word(NAME);

  private ReservedGroup() {}

  /**
   * Starts propagating an XACK on the reserved group, for the key in argument 1.
   *
   * @param arguments the number of arguments that follow the keyword {@code kind}
   */
  static Effects effect(Call call, String kind, int arguments) {
    return call.effect(FIRST + arguments)
        .argument("XACK")
        .argument(call.address(1), call.length(1))
        .argument(NAME_BYTES)
        .argument(kind);
  }

  /**
   * Whether this XACK encodes a replicated change of the given kind. True if the XACK comes from a
   * master or the AOF, names the reserved consumer group, and has the expected keyword and number
   * of arguments.
   */
  static boolean isEffect(Call call, byte[] kind, int arguments) {
    return call.client().isMasterOrInternal()
        && call.argc() == FIRST + arguments
        && call.is(2, NAME_BYTES)
        && call.is(FIRST - 1, kind);
  }
}
