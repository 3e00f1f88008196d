package dev.millrace.engine.cluster.state;

import dev.millrace.engine.statefile.StateFileWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves {@code nodes.conf}, and holds outgoing packets until the votes and epochs they carry are on
 * disk. Otherwise a node could vote twice or reuse an epoch after a crash.
 */
final class DurableState {
  private static final Logger LOG = LoggerFactory.getLogger(DurableState.class);

  /**
   * The maximum number of packets that wait for nodes.conf to be saved. Further packets are
   * dropped. If this many are waiting, the disk has been failing for so long that they are stale.
   */
  private static final int HELD_MAX = 10_000;

  private final World world;
  private final Supplier<String> content;
  private final StateFileWriter writer;
  private List<Runnable> held = new ArrayList<>();
  private long heldBytes;
  private long lastRequiredChange;

  /** The file's content; null if it must be written again. */
  private @Nullable String onDisk;

  /** {@code content} supplies the text to save. */
  DurableState(World world, Supplier<String> content) {
    this.world = world;
    this.content = content;
    this.writer = new StateFileWriter(this::write, world::now, this::written);
  }

  /** How many times the persisted state has changed. */
  long changes() {
    return writer.changes();
  }

  /** Records a change that should be saved, but need not delay outgoing packets. */
  void changed() {
    writer.changed();
  }

  /** Records a change that must be on disk before any other node learns of it. */
  void saveBeforeSending() {
    lastRequiredChange = writer.changed();
  }

  /**
   * Runs an action once every change recorded by {@link #saveBeforeSending} is on disk. Use this
   * for actions that clients or other nodes can observe.
   */
  void whenSaved(Runnable action) {
    if (writer.isSaved(lastRequiredChange)) {
      action.run();
    } else {
      held.add(action);
    }
  }

  /**
   * Sends a packet once every change recorded by {@link #saveBeforeSending} is on disk. If too much
   * is already waiting, drops the packet and returns false.
   */
  boolean sendWhenSaved(Link link, byte[] packet, long bytesMax) {
    if (!writer.isSaved(lastRequiredChange)) {
      if (held.size() >= HELD_MAX || heldBytes > bytesMax) {
        return false;
      }
      heldBytes += packet.length;
    }
    whenSaved(() -> link.send(packet));
    return true;
  }

  /**
   * Writes the file even if nothing has changed.
   *
   * @param then called with null once it is on disk, or with the error
   */
  void save(Consumer<@Nullable String> then) {
    onDisk = null;
    saveChanges(then);
  }

  /** Like {@link #save}, but leaves a file that is already current as it is. */
  void saveChanges(Consumer<@Nullable String> then) {
    writer.save(writer.changed(), then);
  }

  /** Saves nodes.conf if the state has changed. Called after each event. */
  void run() {
    writer.writeIfDue();
  }

  private void write(Consumer<@Nullable String> then) {
    String text = content.get();
    if (text.equals(onDisk)) {
      then.accept(null);
      return;
    }
    world.save(
        text,
        failure -> {
          onDisk = failure == null ? text : null;
          then.accept(failure);
          // Start the next write now, so that held packets do not wait for the next tick.
          run();
        });
  }

  private void written(@Nullable String failure) {
    if (failure != null) {
      LOG.error(
          "Cannot save the cluster config file; cluster messages are held until it is saved: {}",
          failure);
    } else if (writer.isSaved(lastRequiredChange)) {
      List<Runnable> due = held;
      held = new ArrayList<>();
      heldBytes = 0;
      due.forEach(Runnable::run);
    }
  }
}
