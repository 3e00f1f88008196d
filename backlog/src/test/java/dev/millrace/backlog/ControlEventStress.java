package dev.millrace.backlog;

import com.lmax.disruptor.EventPoller;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.II_Result;

/**
 * Checks that control events arrive intact and in order. The ring has one slot, so later events go
 * through the overflow queue.
 */
@JCStressTest
@Outcome(id = "0, 0", expect = Expect.ACCEPTABLE, desc = "Nothing came yet.")
@Outcome(id = "0, 11", expect = Expect.ACCEPTABLE, desc = "The first came between two looks.")
@Outcome(id = "11, 0", expect = Expect.ACCEPTABLE, desc = "The second waits in the queue.")
@Outcome(id = "11, 22", expect = Expect.ACCEPTABLE, desc = "Two, in order.")
@Outcome(expect = Expect.FORBIDDEN, desc = "An event was torn, lost or overtaken.")
@State
public class ControlEventStress {
  private static final Integer ONE = 1;
  private static final Integer TWO = 2;
  private static final Integer THREE = 3;

  private final StreamRing<Integer> ring =
      new StreamRing<>(Environment.SYSTEM, 1, (thread, event, failure) -> {});
  private final EventPoller<StreamEvent<Integer>> poller = ring.addPoller();

  /**
   * Publishes three events to a ring with one slot. The second event may have to wait in the
   * overflow queue. The third must not overtake it, even if the slot becomes free.
   */
  @Actor
  public void executor() {
    ring.tryPublishControl(ONE, 10, 1);
    ring.tryPublishControl(TWO, 20, 2);
    ring.tryPublishControl(THREE, 30, 3);
  }

  /** Polls twice. */
  @Actor
  public void consumer(II_Result result) {
    result.r1 = poll();
    result.r2 = poll();
  }

  private int poll() {
    int[] seen = new int[1];
    try {
      poller.poll((event, sequence, endOfBatch) -> {
        Integer payload = event.control();
        if (payload != null && payload == event.selectedDb()) {
          seen[0] = (int) event.offset() + payload;
        } else {
          seen[0] = -1;
        }
        return true;
      });
    } catch (Exception e) {
      return -2;
    }
    return seen[0];
  }
}
