package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Register;
import dev.millrace.engine.simulation.Timeline;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Models the voters as one consistent state machine, behind a network that drops and delays
 * messages. Proposals always see the current state. Queries do not go through Raft, so they may
 * return an older state.
 */
final class SimulatedVoters {
  private static final long MILLI = 1_000_000;
  private static final long TIMEOUT_NANOS = 1_500 * MILLI;

  final Register register;

  /** Disables random message loss and long delays. */
  boolean isReliable;

  private final Timeline time;
  private final SplittableRandom random;
  private @Nullable Answer staleReply;

  SimulatedVoters(Register register, Timeline time, SplittableRandom random) {
    this.register = register;
    this.time = time;
    this.random = random;
  }

  /** Returns the given node's connection to the voters. */
  Voters from(SimulatedNode node) {
    return new Voters() {
      @Override
      public void poll(String group, Consumer<@Nullable Answer> then) {
        request(node, () -> possiblyStaleRead(group), then);
      }

      @Override
      public void propose(Proposal proposal, Consumer<@Nullable Answer> then) {
        request(node, () -> register.decide(proposal), then);
      }
    };
  }

  private Answer possiblyStaleRead(String group) {
    Answer now = new Answer(true, register.find(group));
    Answer before = staleReply;
    if (before == null || random.nextInt(4) == 0) {
      staleReply = now;
    }
    return before != null && random.nextInt(5) == 0 ? before : now;
  }

  private void request(
      SimulatedNode node, Supplier<Answer> decision, Consumer<@Nullable Answer> then) {
    Consumer<@Nullable Answer> once = node.once(then);
    time.afterNanos(TIMEOUT_NANOS, () -> once.accept(null));
    if (node.isPartitionedFromVoters()) {
      return;
    }
    time.afterNanos(
        delay(),
        () -> {
          Answer answer = decision.get();
          if ((isReliable || random.nextInt(20) != 0) && !node.isPartitionedFromVoters()) {
            time.afterNanos(delay(), () -> once.accept(answer));
          }
        });
  }

  private long delay() {
    long usual = MILLI + random.nextLong(4 * MILLI);
    return !isReliable && random.nextInt(25) == 0 ? usual + random.nextLong(4_000 * MILLI) : usual;
  }
}
