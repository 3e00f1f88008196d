package dev.millrace.tools.store;

import dev.millrace.tools.store.RequestCounts.Operation;
import dev.millrace.tools.store.StoreException.Kind;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Adds retries, a rate limit and counters to a store.
 *
 * <p>A conditional write can succeed although its reply is lost. The retry then fails, because the
 * object has changed. So after a failure this class reads the object, and reports success if it
 * holds exactly the bytes that were sent. Competing writers must therefore never send identical
 * bytes, or both could be told that they succeeded.
 *
 * <p>Thread-safe.
 */
public final class RetryingStore implements ObjectStore {
  private static final long BACKOFF_MILLIS_MIN = 100;
  private static final long BACKOFF_MILLIS_MAX = 5_000;

  private static final Duration FIRST_RETRY_PERIOD = Duration.ofSeconds(3);

  private static final int BULK_BYTES = 256 << 10;
  private static final int FAILURES_MAX = 100;

  private interface Request<T> {
    T send() throws StoreException;
  }

  private final ObjectStore store;
  private final Duration retryPeriod;
  private final StoreBandwidth limit;
  private final RequestCounts counts;
  private final AtomicLong bulkTransfers = new AtomicLong();
  private volatile boolean hasReplied;

  /**
   * Wraps a store, with no rate limit.
   *
   * @param retryPeriod how long to keep retrying after a call's first failure. Capped at three
   *     seconds if the store has never replied, because the address is then probably wrong
   */
  public RetryingStore(ObjectStore store, Duration retryPeriod) {
    this(store, retryPeriod, new StoreBandwidth(Long.MAX_VALUE), new RequestCounts());
  }

  RetryingStore(
      ObjectStore store, Duration retryPeriod, StoreBandwidth limit, RequestCounts counts) {
    this.store = store;
    this.retryPeriod = retryPeriod;
    this.limit = limit;
    this.counts = counts;
  }

  @Override
  public Content get(String name) throws StoreException {
    return download(name, () -> store.get(name));
  }

  @Override
  public Content get(String name, long position, int length) throws StoreException {
    return download(name, () -> store.get(name, position, length));
  }

  @Override
  public String put(String name, byte[] bytes, Condition condition) throws StoreException {
    return retry(
        name,
        () -> {
          sleep(limit.reserve(bytes.length, System.nanoTime()), name);
          try {
            String version = send(Operation.PUT, () -> store.put(name, bytes, condition));
            transferred(bytes);
            return version;
          } catch (StoreException failure) {
            if (condition instanceof Condition.None || failure.kind() == Kind.PERMANENT) {
              throw failure;
            }
            return outcomeOf(name, bytes, condition, failure);
          }
        });
  }

  @Override
  public List<Entry> list(String prefix) throws StoreException {
    return retry(prefix, () -> send(Operation.LIST, () -> store.list(prefix)));
  }

  @Override
  public void delete(String name) throws StoreException {
    Request<String> request =
        () -> {
          store.delete(name);
          return name;
        };
    retry(name, () -> send(Operation.DELETE, request));
  }

  @Override
  public boolean unquoteVersions() {
    return store.unquoteVersions();
  }

  @Override
  public String addressOf(String name) {
    return store.addressOf(name);
  }

  @Override
  public void close() {
    store.close();
  }

  /**
   * Reads the object to find out whether a failed conditional write took effect. This is also done
   * after a connection error, because some stores close the connection instead of replying 412
   * (Precondition Failed).
   */
  private String outcomeOf(String name, byte[] bytes, Condition condition, StoreException failure)
      throws StoreException {
    Condition actual = Condition.ABSENT;
    try {
      Content stored = send(Operation.GET, () -> store.get(name));
      if (Arrays.equals(stored.bytes(), bytes)) {
        return stored.version();
      }
      actual = new Condition.Version(stored.version());
    } catch (StoreException readFailure) {
      if (readFailure.kind() != Kind.MISSING) {
        throw readFailure;
      }
    }
    throw actual.equals(condition)
        ? failure
        : new StoreException(
            Kind.CONDITION_FAILED, addressOf(name) + " was changed by another writer");
  }

  private Content download(String name, Request<Content> request) throws StoreException {
    Content content = retry(name, () -> send(Operation.GET, request));
    transferred(content.bytes());
    sleep(limit.reserve(content.bytes().length, System.nanoTime()), name);
    return content;
  }

  private void transferred(byte[] bytes) {
    if (bytes.length >= BULK_BYTES) {
      bulkTransfers.incrementAndGet();
    }
  }

  private <T> T send(Operation operation, Request<T> request) throws StoreException {
    counts.countSent(operation);
    try {
      T result = request.send();
      hasReplied = true;
      if (operation == Operation.PUT) {
        counts.uploadedAt(System.currentTimeMillis());
      }
      return result;
    } catch (StoreException failure) {
      if (failure.isReply()) {
        hasReplied = true;
      }
      if (failure.kind() == Kind.UNAVAILABLE || failure.kind() == Kind.PERMANENT) {
        counts.countFailed(operation);
      }
      throw failure;
    }
  }

  private <T> T retry(String name, Request<T> request) throws StoreException {
    long firstFailureNanos = 0;
    long transfersSeen = -1;
    int timeouts = 0;
    for (int failures = 0; ; failures++) {
      long sentNanos = System.nanoTime();
      try {
        return request.send();
      } catch (StoreException failure) {
        // If another large transfer has succeeded since our last failure, the store is up and is
        // only throttling us. Restart the retry period, so that we keep trying.
        if (transfersSeen != bulkTransfers.get() && failures < FAILURES_MAX) {
          transfersSeen = bulkTransfers.get();
          firstFailureNanos = System.nanoTime();
        }
        long now = System.nanoTime();
        long periodNanos =
            Math.min(
                retryPeriod.toNanos(), hasReplied ? Long.MAX_VALUE : FIRST_RETRY_PERIOD.toNanos());
        // A single hung request can use up all the time allowed for retries, so always retry after
        // the first timeout. Such hangs do occur: on SeaweedFS, a GET hangs if it races with a
        // DELETE.
        boolean isFirstTimeout = now - sentNanos >= periodNanos && ++timeouts == 1;
        if (failure.kind() != Kind.UNAVAILABLE
            || Thread.currentThread().isInterrupted()
            || (now - firstFailureNanos >= periodNanos && !isFirstTimeout)) {
          throw failure;
        }
        sleep(backoff(failures), name);
      }
    }
  }

  /**
   * Returns an exponential backoff, with jitter so that the shards of a cluster do not all retry at
   * once.
   */
  static Duration backoff(int earlierFailures) {
    long millis = Math.min(BACKOFF_MILLIS_MAX, BACKOFF_MILLIS_MIN << Math.min(earlierFailures, 16));
    return Duration.ofMillis(ThreadLocalRandom.current().nextLong(millis / 2, millis + 1));
  }

  private void sleep(Duration time, String name) throws StoreException {
    try {
      if (time.isPositive()) {
        Thread.sleep(time);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StoreException(Kind.UNAVAILABLE, addressOf(name) + ": interrupted");
    }
  }
}
