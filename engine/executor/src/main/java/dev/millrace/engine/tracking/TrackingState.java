package dev.millrace.engine.tracking;

import java.util.ArrayList;
import java.util.List;

/**
 * One client's tracking options. Exists only while tracking is on.
 *
 * <p>Owned by: executor thread.
 */
public final class TrackingState {
  /** The heap overhead of one prefix. */
  private static final int PREFIX_BYTES = 256;

  boolean broadcast;
  boolean optIn;
  boolean optOut;
  boolean noLoop;

  /** Whether CLIENT CACHING applies to the next command. */
  boolean caching;

  /** Whether CLIENT CACHING applies to the command on which the client is blocked. */
  boolean cachingWhenBlocked;

  /** Whether the redirect target has disconnected. */
  boolean brokenRedirect;

  /** The client ID of the redirect target; 0 for no redirect. */
  long redirect;

  /** The client's BCAST prefixes, sorted in byte order. */
  final List<PrefixWatch> prefixes = new ArrayList<>();

  /** The client ID of the redirect target; 0 for no redirect. */
  public long redirect() {
    return redirect;
  }

  /** The approximate memory used by this client's prefixes. */
  public long memoryBytes() {
    long bytes = 0;
    for (int i = 0; i < prefixes.size(); i++) {
      bytes += PREFIX_BYTES + prefixes.get(i).prefix.length;
    }
    return bytes;
  }

  /** True in BCAST mode. */
  public boolean isBroadcast() {
    return broadcast;
  }

  /** Whether the redirect target has disconnected. */
  public boolean isBroken() {
    return brokenRedirect;
  }
}
