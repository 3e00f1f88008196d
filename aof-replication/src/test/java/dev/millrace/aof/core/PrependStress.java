package dev.millrace.aof.core;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.RetentionLimit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.III_Result;

/**
 * Tests the race between a {@link Pin} and a first held offset that falls and rises again (law L3).
 * The results: whether the pin was granted, and whether its segment was listed then and at the end.
 */
@JCStressTest
@Outcome(id = "1, 1, 1", expect = Expect.ACCEPTABLE, desc = "Pinned, and kept.")
@Outcome(id = "0, 0, 0", expect = Expect.ACCEPTABLE, desc = "Too early or too late: refused.")
@Outcome(id = "0, 0, 1", expect = Expect.ACCEPTABLE, desc = "Each saw the other and gave up.")
@Outcome(expect = Expect.FORBIDDEN, desc = "A pin was granted on a segment that is not there.")
@State
public class PrependStress {
  private static final long END = 100;
  private final HeldSegments segments =
      new HeldSegments(List.of(new Segment(new SegmentName(END))));
  private @Nullable Pin pin;

  /** Adds a segment, which retention deletes again. Both hold the AOF's lock. */
  @Actor
  public void fetcherAndRetention() {
    Segment older = new Segment(new SegmentName(0));
    older.seal(END, 0, 0, 0);
    segments.prepend(older);
    boolean _ = segments.dropOldest(END, RetentionLimit.SIZE, false);
  }

  /** Pins the older segment, and looks for it. */
  @Actor
  public void reader(III_Result result) {
    pin = segments.pin(Pin.Holder.READER, 0);
    result.r2 = pin != null && segments.find(0) != null ? 1 : 0;
  }

  /** Checks whether the segment is still listed. */
  @Arbiter
  public void end(III_Result result) {
    result.r1 = pin == null ? 0 : 1;
    result.r3 = segments.find(0) == null ? 0 : 1;
  }
}
