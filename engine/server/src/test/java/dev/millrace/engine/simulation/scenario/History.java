package dev.millrace.engine.simulation.scenario;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The effects that a master produced under one replication ID, recorded as they enter the stream.
 * They define the expected dataset at every offset, even if the stream is later lost or corrupted.
 */
final class History {

  /**
   * One command.
   *
   * @param end the offset after it
   * @param isOpen whether a transaction is open after it
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Effect(long end, int database, byte[] bytes, boolean isOpen) {}

  private final List<Effect> effects = new ArrayList<>();
  private final @Nullable History parent;
  private long start;
  private @Nullable List<List<byte[]>> firstKeys;

  /** Continues {@code parent} at {@code start}; without a parent it needs {@link #beginsWith}. */
  History(@Nullable History parent, long start) {
    this.parent = parent;
    this.start = start;
  }

  /** Whether the dataset is known from some offset on. */
  boolean isRooted() {
    return parent != null || firstKeys != null;
  }

  /** Sets an initial dataset that did not come from a stream, as the commands that recreate it. */
  void beginsWith(long offset, List<List<byte[]>> commands) {
    start = offset;
    firstKeys = commands;
    effects.clear();
  }

  /** The history that wrote the stream up to the offset; null if the dataset there is unknown. */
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

  /** Whether the offset is at a unit boundary, outside any command or transaction. */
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

  /** Builds the state at {@code offset} in an empty dataset. */
  void build(Reference dataset, long offset) {
    if (parent != null) {
      Objects.requireNonNull(parent.at(start)).build(dataset, start);
    } else {
      Objects.requireNonNull(firstKeys).forEach(command -> apply(dataset, command));
    }
    advance(dataset, start, offset);
  }

  /** Applies the effects between offsets {@code from} and {@code to}. */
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
