package dev.millrace.engine.cluster.state;

import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A stub {@link World} with no other nodes and a frozen clock. */
class StubWorld implements World {
  private final SplittableRandom random = new SplittableRandom(7);

  @Override
  public long now() {
    return 1_797_928_000_000L;
  }

  @Override
  public int random(int bound) {
    return random.nextInt(bound);
  }

  @Override
  public Connection connect(String ip, int busPort, Link link) {
    throw new AssertionError("there is nobody");
  }

  @Override
  public void save(String content, Consumer<@Nullable String> then) {
    then.accept(null);
  }
}
