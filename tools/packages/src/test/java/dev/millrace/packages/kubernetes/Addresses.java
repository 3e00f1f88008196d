package dev.millrace.packages.kubernetes;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Assigns IP addresses to pods. A recreated pod never gets its previous address. It usually gets an
 * address that another pod has just released. This is the worst case for peers with stale DNS
 * entries, because they then reach the wrong pod.
 *
 * <p>Thread-safe.
 */
final class Addresses {
  static final String PREFIX = "10.244.0.";
  static final String NODE = PREFIX + 1;

  private final BitSet used = new BitSet();
  private final Map<String, Integer> previous = new HashMap<>();

  /** Allocates an address and returns its last octet. */
  synchronized int allocate(String pod) {
    int host = used.nextClearBit(2);
    if (host == previous.getOrDefault(pod, 0)) {
      host = used.nextClearBit(host + 1);
    }
    used.set(host);
    previous.put(pod, host);
    return host;
  }

  synchronized void release(int host) {
    used.clear(host);
  }
}
