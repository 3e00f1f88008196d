package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.net.transport.AcceptedSocket;
import dev.millrace.engine.net.transport.Listener;
import dev.millrace.engine.net.transport.Listener.KeepAlive;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that accepts connections on one listening socket, so that the event loops do not have
 * to. After a failure, such as running out of file descriptors, it pauses for a second instead of
 * spinning (law L7). Connected clients are unaffected.
 *
 * <p>Threads: called by the thread that starts and stops listening.
 */
final class Acceptor {
  private static final Logger LOG = LoggerFactory.getLogger(Acceptor.class);
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long FULL_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final long STOP_SECONDS = 5;

  private final Environment environment;
  private final Listener listener;
  private final BooleanSupplier hasRoom;
  private final Supplier<KeepAlive> keepAlive;
  private final Consumer<AcceptedSocket> onAccept;
  private final Thread thread;
  private volatile boolean closed;
  private long loggedNanos;

  private Acceptor(
      Environment environment,
      Listener listener,
      BooleanSupplier hasRoom,
      Supplier<KeepAlive> keepAlive,
      Consumer<AcceptedSocket> onAccept) {
    this.environment = environment;
    this.listener = listener;
    this.loggedNanos = environment.nanoTime() - LOG_INTERVAL_NANOS;
    this.hasRoom = hasRoom;
    this.keepAlive = keepAlive;
    this.onAccept = onAccept;
    this.thread = environment.newThread("accept-" + port(), this::run);
  }

  /**
   * Starts accepting connections on a new thread. While {@code hasRoom} is false, the thread
   * accepts none, and new clients wait in the kernel's listen backlog.
   */
  static Acceptor start(
      Environment environment,
      Listener listener,
      BooleanSupplier hasRoom,
      Supplier<KeepAlive> keepAlive,
      Consumer<AcceptedSocket> onAccept) {
    Acceptor acceptor = new Acceptor(environment, listener, hasRoom, keepAlive, onAccept);
    acceptor.thread.start();
    return acceptor;
  }

  int port() {
    return listener.port();
  }

  private void run() {
    try {
      while (!closed) {
        if (hasRoom.getAsBoolean()) {
          acceptOne();
        } else {
          environment.parkNanos(FULL_PAUSE_NANOS);
        }
      }
    } finally {
      closeListener();
    }
  }

  private void acceptOne() {
    try {
      onAccept.accept(listener.accept(keepAlive));
    } catch (IOException e) {
      if (closed) {
        return;
      }
      long now = environment.nanoTime();
      if (now - loggedNanos >= LOG_INTERVAL_NANOS) {
        loggedNanos = now;
        LOG.warn("Error accepting client connections, pausing briefly: {}", e.getMessage());
      }
      environment.parkNanos(PAUSE_NANOS);
    }
  }

  /**
   * Closes the listening socket. This method is synchronized, so that {@link #close} cannot use the
   * file descriptor after it is closed. Its number could by then belong to another socket.
   */
  private synchronized void closeListener() {
    closed = true;
    listener.close();
  }

  /** Stops listening. On return, the address is free and no more connections are accepted. */
  void close() {
    synchronized (this) {
      if (!closed) {
        closed = true;
        listener.interrupt();
      }
    }
    LockSupport.unpark(thread);
    if (!Threads.join(environment, thread, STOP_SECONDS)) {
      LOG.warn("Thread {} did not end within {} s", thread.getName(), STOP_SECONDS);
    }
  }
}
