package dev.millrace.engine.net.transport;

import dev.millrace.engine.memory.Region;
import dev.millrace.engine.simulation.machine.Signal;
import dev.millrace.engine.simulation.machine.SimulatedSocket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * A {@link Driver} that connects simulated sockets to a real event loop. Like epoll, it waits until
 * a socket is ready.
 */
public final class SimulatedDriver extends Driver {
  private static final long BRIEF_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Signal signal;
  private final IntFunction<SimulatedSocket> byDescriptor;
  private final Region input = new Region(RECEIVE_BYTES);
  private final Region output = new Region(RECEIVE_BYTES);
  private final List<SimulatedLink> watched = new ArrayList<>();
  private boolean woken;

  public SimulatedDriver(Signal signal, IntFunction<SimulatedSocket> byDescriptor) {
    this.signal = signal;
    this.byDescriptor = byDescriptor;
  }

  @Override
  public Link link(AcceptedSocket socket) {
    return new SimulatedLink(socket);
  }

  @Override
  void pollSockets(Wait wait) {
    if (wait == Wait.NEVER) {
      signal.yieldCore();
    } else {
      signal.await(
          () -> woken || watched.stream().anyMatch(SimulatedLink::isReady),
          wait == Wait.BRIEFLY ? BRIEF_NANOS : Signal.FOREVER);
    }
    woken = false;
    List.copyOf(watched).forEach(SimulatedLink::serve);
  }

  @Override
  void signal() {
    woken = true;
    signal.raise();
  }

  @Override
  void free() {
    input.close();
    output.close();
  }

  private final class SimulatedLink extends SocketLink {
    private final SimulatedSocket socket;

    SimulatedLink(AcceptedSocket accepted) {
      super(SimulatedDriver.this, accepted);
      socket = byDescriptor.apply(accepted.descriptor());
      socket.signal(signal);
      watched.add(this);
    }

    boolean isReady() {
      return canReceive() || canSend() || hasHungUp();
    }

    void serve() {
      if (canReceive()) {
        receive();
      }
      if (hasHungUp()) {
        peerHungUp();
      }
      if (canSend()) {
        onWritable();
      }
    }

    private boolean canReceive() {
      return awaitsInput() && socket.isReadable();
    }

    private boolean canSend() {
      return awaitsWritable() && socket.isWritable();
    }

    private boolean hasHungUp() {
      return awaitsHangUp() && socket.isHungUp();
    }

    private void receive() {
      try {
        int bytes = socket.read(input.view());
        if (bytes < 0) {
          endOfInput();
        } else {
          endpoint().received(input.address(), bytes);
        }
      } catch (SocketException e) {
        fail(e.toString());
      }
    }

    @Override
    public OptionalInt duplicateDescriptor() {
      return OptionalInt.empty();
    }

    @Override
    void watch() {}

    @Override
    void transmit(Spans ranges) {
      int bytes = ranges.copy(0, output.address(), RECEIVE_BYTES);
      try {
        transmitted(socket.write(output.view().limit(bytes)));
      } catch (SocketException e) {
        fail(e.toString());
      }
    }

    @Override
    void release() {
      watched.remove(this);
      socket.close();
      released(this);
    }
  }
}
