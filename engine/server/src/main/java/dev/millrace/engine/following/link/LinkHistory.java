package dev.millrace.engine.following.link;

import dev.millrace.engine.admin.info.InfoWriter;

/**
 * Uptime, downtime and connection attempts of the link to one master.
 *
 * <p>Threads: the link's thread writes, any thread reads.
 */
public final class LinkHistory {
  private long attempts;
  private long attemptsSinceLoss;
  private long earlierOutagesMillis;

  /** When the link came up; 0 while it is down. */
  private long upSinceMillis;

  private long lastLossMillis;

  synchronized void attempted() {
    attempts++;
    attemptsSinceLoss++;
  }

  synchronized void up(long nowMillis) {
    earlierOutagesMillis += outageMillis(nowMillis);
    upSinceMillis = nowMillis;
  }

  synchronized void lost(long nowMillis) {
    upSinceMillis = 0;
    lastLossMillis = nowMillis;
    attemptsSinceLoss = 0;
  }

  /** When the link was last lost; 0 if never. */
  synchronized long lastLossMillis() {
    return lastLossMillis;
  }

  /** For how long the link has been down; 0 if it is up or never was. */
  synchronized long outageMillis(long nowMillis) {
    return upSinceMillis == 0 && lastLossMillis != 0 ? Math.max(0, nowMillis - lastLossMillis) : 0;
  }

  /** Writes the link statistics that Redis 8.2 added to INFO. */
  public synchronized void write(InfoWriter out, long nowMillis) {
    out.field("master_current_sync_attempts", attemptsSinceLoss);
    out.field("master_total_sync_attempts", attempts);
    if (upSinceMillis != 0) {
      out.field("master_link_up_since_seconds", Math.max(0, nowMillis - upSinceMillis) / 1000);
    }
    out.field("total_disconnect_time_sec", (earlierOutagesMillis + outageMillis(nowMillis)) / 1000);
  }
}
