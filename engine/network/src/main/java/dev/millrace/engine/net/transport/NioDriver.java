package dev.millrace.engine.net.transport;

import dev.millrace.engine.memory.Region;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoRegistration;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.nio.NioIoOps;
import io.netty.channel.nio.NioSelectableChannelIoHandle;
import io.netty.util.concurrent.ThreadAwareExecutor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The portable transport, based on Java's socket channels and Netty's selector loop. Unlike the
 * native transports, it makes an extra copy of replies, exposes no file descriptor, and cannot
 * detect a hang-up while input is paused.
 *
 * <p>Owned by: its event loop.
 */
final class NioDriver extends Driver {
  private static final int SEND_BYTES = 256 * 1024;

  private final Region input = new Region(RECEIVE_BYTES);
  private final ByteBuffer inputView = input.view();
  private final Region output = new Region(SEND_BYTES);
  private final ByteBuffer outputView = output.view();
  private final Loop loop = new Loop();
  private final IoHandler selector = NioIoHandler.newFactory().newHandler(loop);
  private volatile @Nullable Thread thread;
  private volatile boolean woken;
  private Wait wait = Wait.NEVER;

  @Override
  public void start() {
    thread = Thread.currentThread();
    selector.initialize();
  }

  @Override
  public Link link(AcceptedSocket socket) {
    return new NioLink((AcceptedSocket.Nio) socket);
  }

  @Override
  void pollSockets(Wait howLong) {
    wait = howLong;
    selector.run(loop);
    woken = false;
  }

  @Override
  void signal() {
    woken = true;
    selector.wakeup();
  }

  @Override
  void free() {
    selector.destroy();
    input.close();
    output.close();
  }

  /** The event loop callbacks that Netty's selector requires. */
  private final class Loop implements ThreadAwareExecutor, IoHandlerContext {
    @Override
    public boolean isExecutorThread(Thread other) {
      return other == thread;
    }

    @Override
    public void execute(Runnable task) {
      throw new UnsupportedOperationException("the selector is used only on the event loop");
    }

    @Override
    public boolean canBlock() {
      return wait != Wait.NEVER && !woken;
    }

    @Override
    public long delayNanos(long nowNanos) {
      return wait == Wait.BRIEFLY ? TimeUnit.MILLISECONDS.toNanos(1) : TimeUnit.HOURS.toNanos(1);
    }

    @Override
    public long deadlineNanos() {
      return -1;
    }
  }

  private final class NioLink extends SocketLink {
    private final SocketChannel channel;
    private @Nullable IoRegistration registration;

    NioLink(AcceptedSocket.Nio socket) {
      super(NioDriver.this, socket);
      this.channel = socket.channel();
    }

    @Override
    public OptionalInt duplicateDescriptor() {
      return OptionalInt.empty();
    }

    @Override
    void watch() {
      int interest =
          (awaitsInput() ? SelectionKey.OP_READ : 0)
              | (awaitsWritable() ? SelectionKey.OP_WRITE : 0);
      try {
        if (registration == null) {
          registration = selector.register(new Readiness());
        }
        registration.submit(NioIoOps.valueOf(interest));
      } catch (Exception e) { // Netty declares Exception
        fail(e.toString());
      }
    }

    private void receive() {
      try {
        int bytes = channel.read(inputView.clear());
        if (bytes > 0) {
          endpoint().received(input.address(), bytes);
        } else if (bytes < 0) {
          endOfInput();
        }
      } catch (IOException e) {
        fail(e.toString());
      }
    }

    @Override
    void transmit(Spans ranges) {
      int bytes = ranges.copy(0, output.address(), SEND_BYTES);
      try {
        transmitted(channel.write(outputView.clear().limit(bytes)));
      } catch (IOException e) {
        fail(e.toString());
      }
    }

    @Override
    void release() {
      if (registration != null) {
        registration.cancel();
      }
      try {
        channel.close();
      } catch (IOException e) {
        fail(e.toString());
      }
      released(this);
    }

    private final class Readiness extends NioSelectableChannelIoHandle<SocketChannel> {
      Readiness() {
        super(channel);
      }

      @Override
      protected void handle(SocketChannel ready, SelectionKey key) {
        int events = key.readyOps();
        if ((events & SelectionKey.OP_READ) != 0 && awaitsInput()) {
          receive();
        }
        if ((events & SelectionKey.OP_WRITE) != 0 && awaitsWritable()) {
          onWritable();
        }
      }

      @Override
      public void close() {
        NioLink.this.close();
      }
    }
  }
}
