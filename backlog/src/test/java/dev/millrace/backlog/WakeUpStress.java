package dev.millrace.backlog;

import com.lmax.disruptor.Sequence;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.II_Result;

/**
 * Tests the race between a consumer parking and a producer publishing. At least one thread must see
 * the other's write, or the wake-up is lost.
 */
@JCStressTest
@Outcome(id = "0, 1", expect = Expect.ACCEPTABLE, desc = "The publisher woke the sleeper.")
@Outcome(id = "1, 0", expect = Expect.ACCEPTABLE, desc = "The sleeper saw it and does not sleep.")
@Outcome(id = "1, 1", expect = Expect.ACCEPTABLE, desc = "Both; the wake-up was not needed.")
@Outcome(id = "0, 0", expect = Expect.FORBIDDEN, desc = "Asleep, and nobody will wake it.")
@State
public class WakeUpStress {
  private final Sequence cursor = new Sequence(0);
  private final Sleepers sleepers = new Sleepers();

  /**
   * Acts as a consumer that is about to park: registers for a wake-up, and then checks the ring's
   * cursor.
   */
  @Actor
  public void waiter(II_Result result) {
    sleepers.enter();
    result.r1 = (int) cursor.get();
  }

  /**
   * Acts as a producer: advances the ring's cursor with a release store, and then wakes the parked
   * consumers.
   */
  @Actor
  public void publisher(II_Result result) {
    cursor.set(1);
    result.r2 = sleepers.wakeAll();
  }
}
