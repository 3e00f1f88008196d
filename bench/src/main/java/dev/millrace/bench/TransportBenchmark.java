package dev.millrace.bench;

import dev.millrace.engine.memory.Region;
import dev.millrace.engine.net.transport.Driver;
import dev.millrace.engine.net.transport.Endpoint;
import dev.millrace.engine.net.transport.Link;
import dev.millrace.engine.net.transport.Listener;
import dev.millrace.engine.net.transport.Spans;
import dev.millrace.engine.net.transport.Transport;
import dev.millrace.engine.net.transport.TransportChoice;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures an event loop's socket I/O in isolation: 64 clients each send a request over loopback,
 * and the driver replies. Results are per request and include the client's two system calls.
 */
@SuppressWarnings("NullAway.Init")
public class TransportBenchmark extends Microbenchmark {
  private static final int CLIENTS = 64;
  private static final int MESSAGE_BYTES = 64;

  /** NIO is the baseline. */
  @Param({"IO_URING", "EPOLL", "NIO"})
  public TransportChoice transport;

  private final SocketChannel[] clients = new SocketChannel[CLIENTS];
  private final ByteBuffer message = ByteBuffer.allocateDirect(MESSAGE_BYTES);
  private Region reply;
  private Driver driver;
  private int unanswered;

  /** Replies with as many bytes as it has received. */
  private final class Responder implements Endpoint {
    private final Link link;
    private int pendingBytes;

    Responder(Link link) {
      this.link = link;
    }

    @Override
    public void received(long address, int bytes) {
      pendingBytes += bytes;
      link.send();
    }

    @Override
    public void unsent(Spans into) {
      into.add(reply.address(), pendingBytes);
    }

    @Override
    public void sent(long bytes) {
      pendingBytes -= (int) bytes;
      unanswered -= (int) bytes;
    }

    @Override
    public void hungUp() {}

    @Override
    public void inputEnded() {}

    @Override
    public void closed() {}
  }

  /** Connects the clients. */
  @Setup
  public void connect() throws IOException {
    reply = new Region(MESSAGE_BYTES);
    Transport opened = Transport.open(transport, 1);
    driver = opened.drivers().getFirst();
    driver.start();
    InetAddress loopback = InetAddress.getLoopbackAddress();
    Listener listener = opened.listen(new InetSocketAddress(loopback, 0), 1);
    for (int i = 0; i < CLIENTS; i++) {
      clients[i] = SocketChannel.open(new InetSocketAddress(loopback, listener.port()));
      Link link = driver.link(listener.accept(() -> new Listener.KeepAlive(0)));
      link.begin(new Responder(link));
    }
    listener.close();
  }

  /** One request and its reply on every connection. */
  @Benchmark
  @OperationsPerInvocation(CLIENTS)
  public int roundTrip() throws IOException {
    for (SocketChannel client : clients) {
      unanswered += client.write(message.clear());
    }
    while (unanswered > 0) {
      driver.poll(Driver.Wait.NEVER);
    }
    int bytes = 0;
    for (SocketChannel client : clients) {
      bytes += client.read(message.clear());
    }
    return bytes;
  }

  /** Closes both ends. */
  @TearDown
  public void close() throws IOException {
    driver.closeLinks();
    while (driver.hasLinks()) {
      driver.poll(Driver.Wait.BRIEFLY);
    }
    driver.close();
    reply.close();
    for (SocketChannel client : clients) {
      client.close();
    }
  }
}
