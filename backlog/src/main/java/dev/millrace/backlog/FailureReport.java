package dev.millrace.backlog;

import com.lmax.disruptor.ExceptionHandler;
import org.jspecify.annotations.Nullable;

/** Reports a ring consumer's exceptions to the listener. Owned by: the consumer's thread. */
final class FailureReport implements ExceptionHandler<StreamEvent<?>> {
  private final String threadName;
  private final StreamRing.ConsumerFailureListener listener;

  FailureReport(String threadName, StreamRing.ConsumerFailureListener listener) {
    this.threadName = threadName;
    this.listener = listener;
  }

  @Override
  public void handleEventException(
      Throwable failure, long sequence, @Nullable StreamEvent<?> event) {
    // A null event means that onTimeout() threw.
    listener.onConsumerFailure(threadName, event == null ? "timeout" : event.toString(), failure);
  }

  @Override
  public void handleOnStartException(Throwable failure) {
    listener.onConsumerFailure(threadName, "start", failure);
  }

  @Override
  public void handleOnShutdownException(Throwable failure) {
    listener.onConsumerFailure(threadName, "shutdown", failure);
  }
}
