package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import org.jspecify.annotations.Nullable;

/** How deleting an entry treats the consumer groups that reference it. */
enum References {
  /** Delete the entry but keep it in the pending entries lists (PELs). */
  KEEPREF,
  /** Delete the entry and remove it from all pending entries lists (PELs). */
  DELREF,
  /** The entry is deleted only if every group has read and acknowledged it. */
  ACKED;

  private static final byte[] KEEPREF_WORD = StreamArguments.word("keepref");
  private static final byte[] DELREF_WORD = StreamArguments.word("delref");
  private static final byte[] ACKED_WORD = StreamArguments.word("acked");

  /** Parses KEEPREF, DELREF or ACKED; returns null for any other argument. */
  static @Nullable References of(Call call, int argument) {
    if (!call.acceptsLaterOptions()) {
      return null;
    }
    if (call.is(argument, KEEPREF_WORD)) {
      return KEEPREF;
    }
    if (call.is(argument, DELREF_WORD)) {
      return DELREF;
    }
    return call.is(argument, ACKED_WORD) ? ACKED : null;
  }

  /** Describes KEEPREF, DELREF and ACKED for COMMAND DOCS. */
  static Argument argument() {
    return Argument.oneOf(
            "condition",
            Argument.token("keepref", "KEEPREF"),
            Argument.token("delref", "DELREF"),
            Argument.token("acked", "ACKED"))
        .optional();
  }
}
