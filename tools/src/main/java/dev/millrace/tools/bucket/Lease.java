package dev.millrace.tools.bucket;

import dev.millrace.tools.store.ObjectStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The {@code lease} object in a bucket. It makes a second backup process wait while the first one
 * is alive, so that they do not keep taking the backup away from each other.
 *
 * <p>The backup's integrity does not depend on the lease, because conditional writes protect the
 * catalog. A wrong clock therefore does no harm. The object's format is:
 *
 * <pre>
 *   HOLDER REVISION RENEWED-MILLIS TERM-MILLIS
 * </pre>
 *
 * <p>Owned by: one thread at a time.
 */
public final class Lease {
  private static final String NAME = "lease";
  private static final Pattern TEXT = Pattern.compile("(\\S+) \\d+ (\\d{1,18}) (\\d{1,15})\n");

  /** The result of an attempt to acquire the lease. */
  public enum Outcome {
    ACQUIRED,
    /**
     * Another process holds the lease, which has not expired. We saw no renewal, so we do not know
     * whether that process is still alive.
     */
    HELD,
    /**
     * Another process has written the lease since our previous attempt, so that process is alive.
     */
    RENEWED
  }

  private final Bucket bucket;
  private final String holder;
  private final Duration term;
  private final InstantSource clock;
  private @Nullable String version;
  private long seenMillis;
  private long revision;

  /**
   * Creates a handle for the lease, without acquiring it.
   *
   * @param holder a random token that identifies this process
   */
  public Lease(Bucket bucket, String holder, Duration term, InstantSource clock) {
    this.bucket = bucket;
    this.holder = holder;
    this.term = term;
    this.clock = clock;
  }

  /**
   * Acquires the lease if it is free or has expired. Expiry is measured from the holder's last
   * renewal. The holder's clock may be ahead, so we use the time at which we first saw that renewal
   * if it is earlier.
   */
  public Outcome tryAcquire() throws IOException {
    ObjectStore.Content found = bucket.find(NAME);
    String before = version;
    version = found == null ? null : found.version();
    boolean changed = version != null && !version.equals(before);
    seenMillis = changed ? clock.millis() : seenMillis;
    Matcher other = parse(found);
    if (other.matches()
        && !other.group(1).equals(holder)
        && clock.millis() - Math.min(seenMillis, Long.parseLong(other.group(2)))
            < Long.parseLong(other.group(3))) {
      return changed && before != null ? Outcome.RENEWED : Outcome.HELD;
    }
    return write(term) ? Outcome.ACQUIRED : Outcome.RENEWED;
  }

  /**
   * Takes the lease even if it has not expired. Returns false if another process has written the
   * lease since the last {@link #tryAcquire}.
   */
  public boolean seize() throws IOException {
    return write(term);
  }

  /** Renews the lease; throws {@link FatalBackupException} if another process holds it. */
  public void renew() throws IOException {
    if (write(term)) {
      return;
    }
    // The write failed because the lease has changed. An earlier renewal of ours may have succeeded
    // although its reply was lost, so read the lease to see who holds it.
    ObjectStore.Content found = bucket.find(NAME);
    Matcher other = parse(found);
    if (other.matches() && !other.group(1).equals(holder)) {
      throw FatalBackupException.replacedIn(bucket);
    }
    version = found == null ? null : found.version();
    var _ = write(term);
  }

  /** Releases the lease, unless another process has already taken it. */
  public void release() throws IOException {
    var _ = write(Duration.ZERO);
  }

  private static Matcher parse(ObjectStore.@Nullable Content content) {
    return TEXT.matcher(content == null ? "" : new String(content.bytes(), StandardCharsets.UTF_8));
  }

  private boolean write(Duration validFor) throws IOException {
    String text = holder + " " + ++revision + " " + clock.millis() + " " + validFor.toMillis();
    String written = bucket.replace(NAME, version, (text + "\n").getBytes(StandardCharsets.UTF_8));
    version = written == null ? version : written;
    return written != null;
  }
}
