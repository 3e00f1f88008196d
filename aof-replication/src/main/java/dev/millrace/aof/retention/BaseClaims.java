package dev.millrace.aof.retention;

import dev.millrace.aof.files.FileTrouble;
import dev.millrace.aof.files.SegmentStore;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The claims on the bases of one AOF. A claimed base outlasts the rewrites that would delete it,
 * but not the free-space limit. Each claim has a marker file, because a start deletes surplus bases
 * before any replica can return.
 *
 * <p>Threads: {@link #all} and {@link #set} never block and are for any thread; the rest is for the
 * holder of {@code SegmentedLog}'s lock.
 */
public final class BaseClaims {
  /** How many bases are kept for claims, in addition to {@code LogOptions.basesKept} (L7). */
  public static final int SPARED_MAX = 2;

  private static final Logger LOG = LoggerFactory.getLogger(BaseClaims.class);

  private final SegmentStore store;
  private final Set<String> markers = new TreeSet<>();
  private boolean hasFailed;
  private volatile List<BaseClaim> claims = List.of();

  public BaseClaims(SegmentStore store) {
    this.store = store;
  }

  /** The claims that the last process left. */
  public static List<BaseClaim> markedIn(SegmentStore store) throws IOException {
    return store.list().stream()
        .sorted()
        .flatMap(name -> Stream.ofNullable(BaseClaim.ofMarker(name)))
        .toList();
  }

  /** Restores the claims of the last process, which hold until {@link #set} replaces them. */
  public void restore() throws IOException {
    claims = markedIn(store);
    claims.forEach(claim -> markers.add(claim.marker()));
  }

  /** The claims in force. */
  public List<BaseClaim> all() {
    return claims;
  }

  /** Replaces all earlier claims. */
  public void set(List<BaseClaim> all) {
    claims = List.copyOf(all);
  }

  /** Brings the markers up to date. A failure must not stop the AOF, and the next call retries. */
  public void mark() {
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
            FileTrouble.of(e));
      }
      hasFailed = true;
    }
  }
}
