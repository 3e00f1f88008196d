package dev.millrace.engine.cluster.state.simulated;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The simulated disk that stores nodes.conf. If a write fails or the process dies during it, the
 * new content may or may not be persisted.
 */
final class Disk {
  private static final int QUICK_MILLIS = 8;
  private static final int SLOW_MILLIS = 4_000;
  private static final int LATE_PERSIST_MILLIS = 3_000;

  private final SimulatedNode node;
  private final Network network;
  private String file = "";
  private @Nullable String pendingContent;
  private boolean slow;
  private boolean full;

  Disk(SimulatedNode node) {
    this.node = node;
    this.network = node.network;
  }

  /** The content that a restart would read now. */
  String file() {
    return file;
  }

  /** Replaces the file while the node is down. */
  void restore(String content) {
    file = content;
  }

  void slow(boolean value) {
    slow = value;
  }

  void full(boolean value) {
    full = value;
  }

  /** Rewrites the file, and calls {@code then} with an error message, or null on success. */
  void write(String content, Consumer<@Nullable String> then) {
    if (network.injectedBug == Mistake.HASTY_DISK) {
      node.after(1, () -> then.accept(null));
      node.after(LATE_PERSIST_MILLIS, () -> persist(content));
      return;
    }
    if (network.injectedBug == Mistake.FORGETFUL_DISK && network.random.nextBoolean()) {
      node.after(1, () -> then.accept(null));
      return;
    }
    pendingContent = content;
    int persistMillis = network.random.nextInt(slow ? SLOW_MILLIS : QUICK_MILLIS);
    node.after(
        persistMillis,
        () -> {
          boolean fails = full;
          if (!fails || network.random.nextBoolean()) {
            persist(content);
          }
          node.after(network.random.nextInt(3), () -> then.accept(fails ? "No space left" : null));
        });
  }

  private void persist(String content) {
    file = content;
    pendingContent = null;
    node.observer.onPersisted(node, content);
  }

  /** Called when the process dies. Randomly persists or drops the write in progress. */
  void onCrash() {
    if (pendingContent != null && network.random.nextBoolean()) {
      persist(pendingContent);
    }
    pendingContent = null;
  }
}
