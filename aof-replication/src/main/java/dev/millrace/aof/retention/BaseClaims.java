package dev.millrace.aof.retention;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.SegmentStore;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which base snapshots of an AOF are reserved for replicas ({@link BaseClaim}). A reserved
 * base survives AOF rewrites, but is still deleted if disk space runs low. Each reservation is
 * saved in a marker file. Otherwise a restart would delete the base before its replica could
 * reconnect.
 *
 * <p>Threads: {@link #all} and {@link #set} never block and may be called by any thread. The other
 * methods require {@code SegmentedLog}'s lock.
 */
public final class BaseClaims {
  /**
   * The AOF normally keeps {@code LogOptions.basesKept} base snapshots. It keeps at most this many
   * extra ones for replicas that still need them (law L7).
   */
  public static final int RESERVED_MAX = 2;

  private static final Logger LOG = LoggerFactory.getLogger(BaseClaims.class);

  private final SegmentStore store;
  private final Set<String> markers = new TreeSet<>();
  private boolean hasFailed;
  private volatile List<BaseClaim> claims = List.of();

  public BaseClaims(SegmentStore store) {
    this.store = store;
  }

  /** Reads the reservations that the previous server process left in marker files. */
  public static List<BaseClaim> markedIn(SegmentStore store) throws IOException {
    return store.list().stream()
        .sorted()
        .flatMap(name -> Stream.ofNullable(BaseClaim.ofMarker(name)))
        .toList();
  }

  /**
   * After a restart, reads from the marker files which base snapshots were reserved for replicas.
   * These reservations last until the next call to {@link #set}.
   */
  public void restore() throws IOException {
    claims = markedIn(store);
    claims.forEach(claim -> markers.add(claim.marker()));
  }

  /** Returns which base snapshots are currently reserved for replicas. */
  public List<BaseClaim> all() {
    return claims;
  }

  /** Sets which base snapshots are reserved for replicas, replacing all earlier reservations. */
  public void set(List<BaseClaim> all) {
    claims = List.copyOf(all);
  }

  /**
   * Creates and deletes marker files to match the current reservations. A failure is only logged,
   * because it must not stop the AOF; the next call retries.
   */
  public void writeMarkers() {
    Set<String> wanted = new TreeSet<>();
    claims.forEach(claim -> wanted.add(claim.marker()));
    if (wanted.equals(markers) && !hasFailed) {
      return;
    }
    try {
      for (String name : List.copyOf(markers)) {
        if (!wanted.contains(name)) {
          store.delete(name);
          markers.remove(name);
        }
      }
      for (String name : wanted) {
        if (!store.exists(name)) {
          store.create(name).close();
        }
        markers.add(name);
      }
      store.syncDirectory();
      hasFailed = false;
    } catch (IOException e) {
      if (!hasFailed) {
        LOG.warn(
            "Cannot record which bases replicas are receiving, so a restart may cost them a new full sync: {}",
            FileErrors.of(e));
      }
      hasFailed = true;
    }
  }
}
