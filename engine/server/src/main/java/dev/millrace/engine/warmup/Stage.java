package dev.millrace.engine.warmup;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.net.BindName;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.Network;
import dev.millrace.engine.net.ProcessMemory;
import dev.millrace.engine.net.transport.PrivateNetwork;
import dev.millrace.engine.net.transport.Transport;
import dev.millrace.engine.net.transport.TransportChoice;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A temporary master, and optionally its replica, configured like the real server.
 *
 * <p>Owned by: one thread, which a fatal error of either server interrupts.
 */
final class Stage implements AutoCloseable {
  /** What runs besides the commands. Each part needs more memory than the one before. */
  enum Part {
    REQUESTS(40, "the AOF, snapshots and replication"),
    AOF(56, "replication"),
    REPLICATION(88, "");

    /** An estimate of the resident memory that the stage adds. */
    final long bytes;

    /** What the part leaves out. */
    final String omission;

    Part(long megabytes, String omission) {
      this.bytes = megabytes << 20;
      this.omission = omission;
    }
  }

  // These ports exist only in the private network.
  private static final int MASTER_PORT = 1;
  private static final int MASTER_TLS_PORT = 2;
  private static final int REPLICA_PORT = 3;
  private static final String LOOPBACK = "127.0.0.1";

  /** No file can be created here, not even by root, so the AOF stays in memory. */
  private static final String NO_DIRECTORY = "/proc/self";

  private static final StreamBounds BOUNDS = new StreamBounds(128 << 10, 4 << 20, 4096, 1 << 20);
  private static final int STOP_SECONDS_MAX = 60;
  private static final int REPLY_MILLIS_MAX = 60_000;

  /** The directives that decide which branches of the hot paths run. */
  private static final List<String> COPIED =
      List.of(
          "redis-version",
          "executor-affinity",
          "aof-write-before-reply",
          "rdbcompression",
          "rdbchecksum",
          "repl-compression",
          "latency-tracking",
          "notify-keyspace-events");

  private final Host host;
  private final PrivateNetwork network = new PrivateNetwork();
  private final List<Host.Guest> guests = new ArrayList<>();
  private final Machine machine =
      new Machine(Environment.SYSTEM, new PrivateSockets(network), new SharedHeap(), BOUNDS);

  Stage(Host host) {
    this.host = host;
  }

  void open(Part part) throws IOException, ConfigFileException {
    boolean isEncrypted = part == Part.REPLICATION && host.config().tls.replication.value();
    List<String> master = new ArrayList<>(directives(MASTER_PORT));
    List<String> replica = new ArrayList<>(directives(REPLICA_PORT));
    if (isEncrypted) {
      master.addAll(tlsDirectives());
      master.addAll(List.of("--tls-port", String.valueOf(MASTER_TLS_PORT)));
      replica.addAll(tlsDirectives());
    }
    start(master);
    if (part == Part.REPLICATION) {
      int port = isEncrypted ? MASTER_TLS_PORT : MASTER_PORT;
      replica.addAll(List.of("--replicaof", LOOPBACK, String.valueOf(port)));
      start(replica);
    }
  }

  private List<String> directives(int port) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--port", String.valueOf(port),
                "--bind", LOOPBACK,
                "--dir", NO_DIRECTORY,
                "--appendonly", "no",
                "--save", "",
                "--aof-segment-size", "1mb",
                "--repl-diskless-sync-delay", "0",
                "--repl-backlog-size", "256kb",
                "--io-poll-time", "0",
                "--io-threads", "1",
                "--io-transport", host.transport()));
    for (String name : COPIED) {
      arguments.add("--" + name);
      arguments.add(Objects.requireNonNull(host.config().find(name), name).text());
    }
    return arguments;
  }

  private List<String> tlsDirectives() {
    List<String> arguments = new ArrayList<>();
    for (Directive directive : host.config().tls.contextDirectives()) {
      if (!directive.isDefault()) {
        arguments.add("--" + directive.name());
        arguments.add(argumentOf(directive));
      }
    }
    return arguments;
  }

  private String argumentOf(Directive directive) {
    if (!(directive instanceof TextDirective text)) {
      return directive.text();
    }
    return text.namesFile()
        ? host.config().persistence.directory().resolve(text.value()).toString()
        : text.value();
  }

  private void start(List<String> arguments) throws IOException, ConfigFileException {
    Host.Guest guest =
        host.newGuest(
            machine, config -> load(config, arguments), Thread.currentThread()::interrupt);
    guests.add(guest);
    guest.start();
  }

  private static void load(Config config, List<String> arguments) throws ConfigFileException {
    new ConfigLoader(config, "warm-up")
        .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
  }

  /** Connects a client to the master. */
  Socket connect() throws IOException {
    Socket socket = network.newSocket();
    try {
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), MASTER_PORT), 0);
      socket.setSoTimeout(REPLY_MILLIS_MAX);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Makes the master take a snapshot. */
  void writeBase() {
    guests.getFirst().writeBase();
  }

  /** Stops each server on another thread, because one whose executor has died never stops. */
  @Override
  public void close() {
    boolean _ = Thread.interrupted();
    Exception failure = null;
    for (Host.Guest guest : guests.reversed()) {
      FutureTask<Boolean> stop =
          new FutureTask<>(() -> {
            guest.stop();
            return true;
          });
      Thread.ofPlatform().daemon().name("warm-up-stop").start(stop);
      try {
        boolean _ = stop.get(STOP_SECONDS_MAX, TimeUnit.SECONDS);
      } catch (ExecutionException | TimeoutException | InterruptedException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw new IllegalStateException("a temporary server did not stop", failure);
    }
  }

  private record PrivateSockets(PrivateNetwork network) implements Network {
    @Override
    public Transport openTransport(TransportChoice choice, int loops) throws IOException {
      return network.openTransport(choice, loops);
    }

    @Override
    public Socket newSocket() {
      return network.newSocket();
    }

    @Override
    public ServerSocket listen(BindName address, int port) throws IOException {
      throw new IOException("a temporary server opens no port");
    }

    @Override
    public InetAddress resolve(String name) {
      return InetAddress.getLoopbackAddress();
    }

    @Override
    public long spareDescriptors() {
      return Network.SYSTEM.spareDescriptors();
    }
  }

  /** Leaves garbage collections to the real server. */
  private static final class SharedHeap implements ProcessMemory {
    @Override
    public long heapUsedBytes() {
      return 0;
    }
  }
}
