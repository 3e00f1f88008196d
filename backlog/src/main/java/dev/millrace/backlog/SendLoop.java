package dev.millrace.backlog;

import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Owns the state of a sender to one replica, and the hand-over between a transfer of files and
 * passes over the backlog.
 *
 * <pre>
 *   NEW ──► FILES ◄──► BACKLOG ◄──► LIVE         any state ──► CLOSED
 *    │        ▲           ▲           │
 *    └────────│───────────┘           │
 *             └───────────────────────┘
 * </pre>
 *
 * <p>Any thread may request a pass. Only one pass runs at a time, without a lock, and a request
 * during a pass causes another. So no growth of the stream is missed, and each reader is released
 * exactly once.
 *
 * <p>Thread-safe.
 *
 * @param <R> the reader of the backlog
 */
public final class SendLoop<R> {
  /** Where the replica's next bytes come from. */
  public enum State {
    NEW,
    /** A transfer owns the socket, and no pass sends. */
    FILES,
    /** Passes send from the backlog, but the replica has not reached its end. */
    BACKLOG,
    /** From a pass that reaches the end of the stream, until the socket is full. */
    LIVE,
    CLOSED
  }

  /** The work of a pass, which must not throw. */
  public interface Pass<R> {
    void send(R reader);

    void release(R reader);
  }

  private final Pass<R> pass;
  private final @Nullable Executor threads;
  private final AtomicReference<State> state = new AtomicReference<>(State.NEW);

  /** The thread that raises this from 0 runs passes until it is 0 again. */
  private final AtomicInteger requests = new AtomicInteger();

  private volatile @Nullable R reader;

  /** Passes run on {@code threads}, or on the requesting thread if that is null. */
  public SendLoop(Pass<R> pass, @Nullable Executor threads) {
    this.pass = pass;
    this.threads = threads;
  }

  public State state() {
    return Objects.requireNonNull(state.get());
  }

  public boolean isInMemory() {
    State now = state.get();
    return now == State.BACKLOG || now == State.LIVE;
  }

  /** Call before a transfer starts: on a new loop, or in a pass, whose reader is then released. */
  public void enterFiles() {
    enter(State.FILES);
    releaseReader();
  }

  /**
   * Takes ownership of the reader, unless this throws. Call on a new loop, or once the transfer has
   * ended.
   */
  public void enterBacklog(R from) {
    enter(State.BACKLOG);
    reader = from;
    request();
  }

  private void enter(State next) {
    state.updateAndGet(now -> {
      if (now == State.CLOSED) {
        return now;
      }
      boolean hasOtherSource = now == State.NEW || (now == State.FILES) != (next == State.FILES);
      Check.that(hasOtherSource, "a sender cannot change from %s to %s", now, next);
      return next;
    });
  }

  public void reachedEnd() {
    if (state.get() == State.BACKLOG) {
      state.compareAndSet(State.BACKLOG, State.LIVE);
    }
  }

  public void socketIsFull() {
    state.compareAndSet(State.LIVE, State.BACKLOG);
  }

  public void close() {
    state.set(State.CLOSED);
    request();
  }

  /** Requests a pass. While the replica is served from files, this costs one volatile read. */
  public void wake() {
    if (isInMemory()) {
      request();
    }
  }

  private void request() {
    if (requests.getAndIncrement() != 0) {
      return;
    }
    if (threads != null) {
      submit(threads, 1);
      return;
    }
    int served = 1;
    do {
      served = runPass(served);
    } while (served != 0);
  }

  /** Each pass is a task of its own, so that a busy link cannot monopolize a thread. */
  private void submit(Executor pool, int served) {
    pool.execute(() -> {
      int more = runPass(served);
      if (more != 0) {
        submit(pool, more);
      }
    });
  }

  /** Returns the number of requests that have arrived meanwhile. */
  private int runPass(int served) {
    R from = reader;
    if (state.get() == State.CLOSED) {
      releaseReader();
    } else if (from != null) {
      pass.send(from);
    }
    return requests.addAndGet(-served);
  }

  private void releaseReader() {
    R from = reader;
    if (from != null) {
      reader = null;
      pass.release(from);
    }
  }
}
