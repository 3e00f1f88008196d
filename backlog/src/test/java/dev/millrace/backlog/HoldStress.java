package dev.millrace.backlog;

import org.jspecify.annotations.Nullable;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.II_Result;

/** Tests the race between acquiring a {@link Hold} on a block and trimming that block (law L3). */
@JCStressTest
@Outcome(id = "1, 1", expect = Expect.ACCEPTABLE, desc = "Held, and there.")
@Outcome(id = "0, 0", expect = Expect.ACCEPTABLE, desc = "Trimmed first: the hold is refused.")
@Outcome(id = "0, 1", expect = Expect.ACCEPTABLE, desc = "Each saw the other and gave up.")
@Outcome(id = "1, 0", expect = Expect.FORBIDDEN, desc = "What a hold keeps was trimmed.")
@State
public class HoldStress {
  private static final byte[] BLOCK = new byte[4096];

  private final Backlog backlog = new Backlog(0, 8192, 4096, 16384);
  private @Nullable Hold hold;

  /** Starts with one full, retained block. */
  public HoldStress() {
    backlog.append(BLOCK, 0, BLOCK.length);
    backlog.publish();
    backlog.handOver();
  }

  /** Sets retention to zero, which trims the block. */
  @Actor
  public void writer() {
    backlog.retain(0);
  }

  /** Tries to acquire a {@link Hold}, which prevents the block from being trimmed. */
  @Actor
  public void holder() {
    hold = backlog.tryHold(0);
  }

  /** Checks whether the block is still readable, then frees the memory. */
  @Arbiter
  public void end(II_Result result) {
    result.r1 = hold == null ? 0 : 1;
    BacklogReader reader = backlog.openReader(0);
    if (reader != null) {
      result.r2 = 1;
      reader.close();
    }
    backlog.close();
  }
}
