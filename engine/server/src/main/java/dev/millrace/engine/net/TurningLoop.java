package dev.millrace.engine.net;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;

/**
 * Netty's event loop, with a turn of ours between any two looks at the sockets. A task could not
 * stand there: Netty runs all tasks, those that they add included, before it looks again.
 *
 * <p>Owned by: its thread.
 */
final class TurningLoop extends SingleThreadIoEventLoop {
  /** How the loop looks at its sockets next. */
  enum Look {
    /** Sends what was written, takes what has come, and returns. */
    GLANCE,
    /** The same, but sleeps until there is something. */
    WAIT
  }

  /** What is done between two looks. */
  @FunctionalInterface
  interface Turn {
    Look take();
  }

  private Turn turn = () -> Look.WAIT;
  private Look look = Look.WAIT;
  private final Runnable takeTurn = () -> look = turn.take();

  private TurningLoop(IoEventLoopGroup group, Executor threads, IoHandlerFactory handlers) {
    super(group, threads, handlers);
  }

  /** So many of them. Each starts its thread with its first task. */
  static IoEventLoopGroup group(String name, int loops, IoHandlerFactory handlers) {
    return new MultiThreadIoEventLoopGroup(loops, new DefaultThreadFactory(name, true), handlers) {
      @Override
      protected IoEventLoop newChild(Executor threads, IoHandlerFactory each, Object... unused) {
        return new TurningLoop(this, threads, each);
      }
    };
  }

  /** Sets the turn. Only before the thread starts. */
  void between(Turn ours) {
    turn = ours;
  }

  @Override
  protected int runIo() {
    // A turn that fails is logged as a task would be, and the next does what it left.
    look = Look.GLANCE;
    safeExecute(takeTurn);
    return super.runIo();
  }

  /** This is what Netty asks before it sleeps. */
  @Override
  protected boolean hasTasks() {
    return look == Look.GLANCE || super.hasTasks();
  }
}
