package dev.millrace.engine.simulation.scenario;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The simulation's own copy of the commands that a master propagated under one replication ID.
 * Replaying the copy gives the expected dataset at any offset, even if the server has since lost or
 * corrupted its replication stream.
 */
final class History {

  /**
   * One propagated command.
   *
   * @param end the replication offset after the command
   * @param isOpen whether a transaction is still open after the command
   */
  @SuppressWarnings("ArrayRecordComponent") // Array contents are never compared.
  record Effect(long end, int database, byte[] bytes, boolean isOpen) {}

  private final List<Effect> effects = new ArrayList<>();
  private final @Nullable History parent;
  private long start;
  private @Nullable List<List<byte[]>> initialDataset;

  /**
   * Creates an empty command history for a new replication ID.
   *
   * @param parent the history of the previous replication ID; if null, the caller must call {@link
   *     #setInitialDataset}
   * @param start the offset at which the new ID takes over
   */
  History(@Nullable History parent, long start) {
    this.parent = parent;
    this.start = start;
  }

  /**
   * Returns whether there is an initial dataset on which to replay the recorded commands. That
   * dataset comes either from the history of the previous replication ID or from {@link
   * #setInitialDataset}.
   */
  boolean isRooted() {
    return parent != null || initialDataset != null;
  }

  /**
   * Sets the dataset on which the recorded commands are replayed. This is needed only if the
   * dataset cannot be rebuilt from the history of a previous replication ID.
   *
   * @param commands the commands that recreate the dataset
   */
  void setInitialDataset(long offset, List<List<byte[]>> commands) {
    start = offset;
    initialDataset = commands;
    effects.clear();
  }

  /**
   * Returns the history that can rebuild the dataset at the given offset, or null if none can. For
   * an old offset, this may be the history of an earlier replication ID.
   */
  @Nullable History at(long offset) {
    if (parent != null && offset <= start) {
      return parent.at(offset);
    }
    return isRooted() && offset >= start ? this : null;
  }

  void add(long end, int database, byte[] bytes) {
    String name =
        bytes.length > 20 ? "" : Wire.name(Objects.requireNonNull(new Wire(bytes).next()));
    boolean wasOpen = !effects.isEmpty() && effects.getLast().isOpen;
    effects.add(
        new Effect(
            end, database, bytes, name.equals("MULTI") || (wasOpen && !name.equals("EXEC"))));
  }

  /** Returns the offset after each command whose last argument ends with the value. */
  LongStream offsetsAfter(String value) {
    byte[] tail = (value + "\r\n").getBytes(StandardCharsets.ISO_8859_1);
    return effects.stream().filter(effect -> endsWith(effect.bytes, tail)).mapToLong(Effect::end);
  }

  private static boolean endsWith(byte[] bytes, byte[] tail) {
    int from = Math.max(0, bytes.length - tail.length);
    return Arrays.equals(bytes, from, bytes.length, tail, 0, tail.length);
  }

  /** Returns whether the offset lies between two commands and outside any transaction. */
  boolean isBetweenUnits(long offset) {
    boolean isOpen = false;
    for (Effect effect : effects) {
      if (effect.end > offset) {
        return !isOpen && offset <= effect.end - effect.bytes.length;
      }
      isOpen = effect.isOpen;
    }
    return !isOpen;
  }

  /** Returns the last offset up to the given one that is outside any command or transaction. */
  long lastBoundary(long offset) {
    return effects.stream()
        .filter(effect -> !effect.isOpen && effect.end <= offset)
        .mapToLong(Effect::end)
        .max()
        .orElse(start);
  }

  /** Fills an empty dataset with the data expected at {@code offset}. */
  void build(Reference dataset, long offset) {
    if (parent != null) {
      Objects.requireNonNull(parent.at(start)).build(dataset, start);
    } else {
      Objects.requireNonNull(initialDataset).forEach(command -> apply(dataset, command));
    }
    advance(dataset, start, offset);
  }

  /** Applies the recorded commands between offsets {@code from} and {@code to}. */
  void advance(Reference dataset, long from, long to) {
    int selected = -1;
    for (Effect effect : effects) {
      if (effect.end > from && effect.end <= to) {
        if (effect.database != selected) {
          selected = effect.database;
          dataset.select(selected);
        }
        apply(dataset, Objects.requireNonNull(new Wire(effect.bytes).next()));
      }
    }
  }

  private static void apply(Reference dataset, List<byte[]> command) {
    String reply = dataset.apply(command);
    if (reply.startsWith("-")) {
      throw new AssertionError(
          "the effect " + Wire.name(command) + " fails in the model: " + reply);
    }
  }
}
