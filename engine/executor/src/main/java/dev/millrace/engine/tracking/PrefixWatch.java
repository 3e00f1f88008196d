package dev.millrace.engine.tracking;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.memory.Memory;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A BCAST prefix, its subscribed clients, and the keys changed since the last invalidation.
 * Invalidations are sent once per executor loop iteration, with each key listed once.
 *
 * <p>Owned by: executor thread.
 */
final class PrefixWatch {
  final byte[] prefix;
  final Set<Client> clients = new LinkedHashSet<>();

  /** The changed keys in byte order, each with the client that changed it last. */
  final Map<byte[], @Nullable Client> changed = new TreeMap<>(Arrays::compareUnsigned);

  /** Set when there were too many changed keys to store; all keys are then invalidated. */
  boolean allChanged;

  PrefixWatch(byte[] prefix) {
    this.prefix = prefix;
  }

  boolean covers(long key, int length) {
    return length >= prefix.length && Memory.equalAscii(key, prefix.length, prefix);
  }

  boolean overlaps(byte[] other) {
    int shorter = Math.min(prefix.length, other.length);
    return Arrays.equals(prefix, 0, shorter, other, 0, shorter);
  }
}
