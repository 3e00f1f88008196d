package dev.millrace.aof.core;

import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.backlog.Check;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The set of open {@link Pin}s. It is lock-free, because the executor also takes pins and must
 * never wait (law L6). Each change copies the set, which is small: there is one pin per transfer,
 * snapshot, restore point and tailing reader.
 *
 * <p>Owned by: no thread; thread-safe.
 */
public final class PinSet {
  private static final Pin[] NONE = {};

  private final AtomicReference<Pin[]> pins = new AtomicReference<>(NONE);

  public Pin add(Pin.Holder holder, long offset) {
    Pin pin = new Pin(this, holder, offset);
    pins.updateAndGet(old -> {
      Pin[] all = Arrays.copyOf(old, old.length + 1);
      all[old.length] = pin;
      return all;
    });
    return pin;
  }

  void remove(Pin pin) {
    pins.updateAndGet(old -> Arrays.stream(old).filter(p -> p != pin).toArray(Pin[]::new));
  }

  /** The lowest pinned offset, or {@link Long#MAX_VALUE} if there are no pins. */
  public long leastOffset() {
    long least = Long.MAX_VALUE;
    for (Pin pin : all()) {
      least = Math.min(least, pin.offset());
    }
    return least;
  }

  /**
   * Whether any pin below the given offset belongs to the server itself rather than to a reader.
   * Such a pin cannot be revoked.
   */
  public boolean hasServerPinBefore(long end) {
    return Arrays.stream(all())
        .anyMatch(pin -> pin.holder() == Pin.Holder.SERVER && pin.offset() < end);
  }

  /**
   * Revokes every pin below offset {@code end}, so that the segments there can be deleted. The
   * server's own pins cannot be revoked, so check {@link #hasServerPinBefore} first.
   */
  public void revokeBefore(long end, RetentionLimit limit) {
    for (Pin pin : all()) {
      if (pin.offset() < end) {
        pin.revoke(limit);
      }
    }
  }

  private Pin[] all() {
    return Check.present(pins.get(), "the set is never null");
  }
}
