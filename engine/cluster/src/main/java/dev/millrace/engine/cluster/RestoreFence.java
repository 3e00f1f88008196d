package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.command.Client;
import java.util.Arrays;

/**
 * With voters, keeps a delayed MIGRATE from restoring a key after a later one has settled it. The
 * source settles keys over a new connection, so the client ID is the fencing token.
 *
 * <p>Owned by: executor thread.
 */
final class RestoreFence {
  /** The smallest client ID that may restore keys in each slot; empty before the first election. */
  private long[] smallestIds = {};

  /** Fences all connections that exist, because another leader may have settled their keys. */
  void elected(Iterable<Client> clients) {
    long newest = 0;
    for (Client client : clients) {
      newest = Math.max(newest, client.id());
    }
    smallestIds = new long[SlotTable.SLOTS];
    Arrays.fill(smallestIds, newest + 1);
  }

  /** Whether a client may restore a key. In an importing slot, it then fences all older clients. */
  boolean admits(Client client, int slot, boolean isImporting) {
    if (smallestIds.length == 0) {
      return true;
    }
    if (isImporting) {
      smallestIds[slot] = Math.max(smallestIds[slot], client.id());
    }
    return client.id() >= smallestIds[slot];
  }
}
