package dev.millrace.tools.restore;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Slots that may have been moving to a shard whose backup had ended, while that of their source
 * went on.
 *
 * @param endMillis the end of the target's backup
 * @param isCertain whether the polls saw the move advance in that time
 */
public record MissedMove(
    String source, String target, long endMillis, BitSet slots, boolean isCertain) {
  /** Describes the move to the operator. */
  public String message() {
    return "keys may be missing after %s: the backup of %s ends then, but it went on to import slots %s"
        .formatted(Moment.of(endMillis), target, ShardSlots.ranges(slots));
  }

  /** Whether keys may have left before the source's stream begins, which then shows no DEL. */
  boolean precedesBaseOf(RestorePoint from) throws IOException {
    TimeMark base = from.branch().times().firstFrom(from.segments().getFirst().start());
    return base != null && base.millis() > endMillis;
  }

  /**
   * Whether the source deleted a selected key of these slots that the target's backup did not get.
   * A stock server's MIGRATE looks like any DEL, so within the clock skew that counts only if keys
   * were arriving.
   */
  boolean losesKeys(RestorePoint from, RestorePoint to, KeySelection selection) throws IOException {
    Set<String> arrived = new HashSet<>();
    AtomicBoolean hasLeft = new AtomicBoolean();
    try (StreamKeys stream = new StreamKeys();
        KeySelection.Filter filter = selection.new Filter()) {
      readSince(
          to,
          endMillis - ShardMoves.CLOCK_SKEW_MILLIS,
          stream,
          (_, request) -> {
            if (request.text(0).equalsIgnoreCase("restore-asking")) {
              arrived.add(request.text(1));
            }
          });
      if (arrived.isEmpty() && from.millis() - endMillis <= ShardMoves.CLOCK_SKEW_MILLIS) {
        return false;
      }
      readSince(
          from,
          endMillis,
          stream,
          (_, request) -> {
            boolean isDel = request.text(0).equalsIgnoreCase("del");
            for (int key = 1; isDel && key < request.argc(); key++) {
              if (slots.get(SlotHashing.slot(request.address(key), request.length(key)))
                  && filter.matches(request.address(key), request.length(key))
                  && !arrived.contains(request.text(key))) {
                hasLeft.set(true);
              }
            }
          });
    }
    return hasLeft.get();
  }

  private static void readSince(
      RestorePoint point, long millis, StreamKeys stream, StreamKeys.Visitor visitor)
      throws IOException {
    long from = point.segments().getFirst().start();
    for (Iterator<TimeMark> marks = point.branch().times().from(from); marks.hasNext(); ) {
      TimeMark mark = marks.next();
      from = mark.millis() <= millis ? mark.offset() : from;
    }
    long since = from;
    for (int part = 0; part < point.parts(); part++) {
      if (point.segments().get(part).end() > since) {
        point.read(
            part,
            (start, bytes) ->
                stream.decode(
                    start,
                    bytes,
                    (end, request) -> {
                      if (end > since) {
                        visitor.visit(end, request);
                      }
                    }));
      }
    }
  }
}
