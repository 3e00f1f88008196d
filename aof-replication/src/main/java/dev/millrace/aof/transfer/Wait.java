package dev.millrace.aof.transfer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * What a transfer waits for after a turn. It may get its next turn early, and then checks again.
 */
sealed interface Wait {
  /**
   * No wait lasts longer, so that a transfer notices a closed connection or a revoked pin. A
   * deleted segment occupies disk space until the transfer closes it.
   */
  long NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /** Only the next turn. */
  Wait NONE = new None();

  /** Nothing, because the transfer has ended. */
  Wait ENDED = new Ended();

  record None() implements Wait {}

  record Ended() implements Wait {}

  /** The rate limit, or another thread's progress, which is polled. */
  record Time(long nanos) implements Wait {}

  /** Room in a socket that sendfile has filled. */
  record Socket(int descriptor) implements Wait {}

  /** A write by the connection's event loop. */
  record Write(CompletableFuture<?> written) implements Wait {}
}
