package dev.millrace.engine.replication.role;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The state of the link to a master. Any thread. */
public interface LinkStatus {
  /** The state as ROLE names it. */
  String stateName();

  /** Whether the link waits for the master to accept its connection. */
  default boolean isConnecting() {
    return stateName().equals("connecting");
  }

  /** Whether the replication stream is flowing. */
  boolean isConnected();

  /** Nanoseconds since the master last sent anything; -1 while not connected. */
  long silentNanos();

  /** {@link #silentNanos} in seconds. */
  default long silentSeconds() {
    long nanos = silentNanos();
    return nanos < 0 ? -1 : TimeUnit.NANOSECONDS.toSeconds(nanos);
  }

  /** Drops the connection, with this reason in INFO. The link then reconnects. */
  void disconnect(String reason);

  /** Whether the link has ever gone from up to down. */
  boolean wasLost();

  /**
   * When replication stream data last arrived from the master, by {@code System.nanoTime()}; 0 if
   * none has arrived.
   */
  long lastReceivedNanos();

  /** The offset up to which the replication stream has arrived, perhaps inside a command. */
  long receivedOffset();

  /**
   * Returns the auxiliary fields of the RDB from the latest full sync. Returns null if there has
   * been no full sync since the last call.
   */
  @Nullable Map<String, String> takeFullSyncFields();
}
