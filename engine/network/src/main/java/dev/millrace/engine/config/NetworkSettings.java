package dev.millrace.engine.config;

import static dev.millrace.engine.config.Declarations.INT_MAX;
import static dev.millrace.engine.config.Declarations.LONG_MAX;
import static dev.millrace.engine.config.Declarations.MEGA;
import static dev.millrace.engine.config.Declarations.Trait.IMMUTABLE;
import static dev.millrace.engine.config.Declarations.Trait.MANY_ARGUMENTS;

import java.util.List;

/** Directives about sockets, clients and their limits. Each field is one directive. */
public final class NetworkSettings {
  /** The socket I/O implementation. */
  public enum IoTransport implements ChoiceDirective.CustomSpelling {
    /** The best transport that the kernel supports. */
    AUTO("auto"),
    IO_URING("io_uring"),
    EPOLL("epoll"),
    NIO("nio");

    private final String word;

    IoTransport(String word) {
      this.word = word;
    }

    @Override
    public String word() {
      return word;
    }
  }

  public final ValueDirective<List<String>> bind;
  public final TextDirective bindSourceAddr;
  public final NumberDirective port;
  public final BooleanDirective protectedMode;
  public final NumberDirective tcpBacklog;
  public final NumberDirective tcpKeepalive;
  public final NumberDirective timeout;
  public final TextDirective unixsocket;
  public final NumberDirective unixsocketperm;
  public final TextDirective unixsocketgroup;
  public final NumberDirective socketMarkId;
  public final NumberDirective maxclients;
  public final NumberDirective maxmemoryClients;
  public final NumberDirective clientQueryBufferLimit;
  public final NumberDirective protoMaxBulkLen;
  public final ValueDirective<OutputBufferLimits> clientOutputBufferLimit;
  public final NumberDirective trackingTableMaxKeys;

  /** The number of I/O threads. Unlike in Redis, it excludes the thread that runs commands. */
  public final NumberDirective ioThreads;

  /** Accepted but ignored: I/O threads always do the reads. */
  public final BooleanDirective ioThreadsDoReads;

  /** Millrace only: the system interface that the I/O threads use. */
  public final ChoiceDirective<IoTransport> ioTransport;

  /** Millrace only: microseconds that threads may busy-poll for the next request. */
  public final NumberDirective ioPollTime;

  /** Millrace only: whether the executor shares an event loop's core under light load. */
  public final BooleanDirective executorAffinity;

  NetworkSettings(Declarations declare) {
    bind = declare.value("bind", new ListFormats.Bind(), List.of("*", "-::*"), MANY_ARGUMENTS);
    bindSourceAddr = declare.text("bind-source-addr", "");
    port = declare.integer("port", 6379, 0, 65535);
    // The container image turns protected mode off by changing the default, so a configuration file
    // can still turn it on.
    protectedMode = declare.bool("protected-mode", !Boolean.getBoolean("millrace.container"));
    tcpBacklog = declare.integer("tcp-backlog", 511, 0, INT_MAX, IMMUTABLE);
    tcpKeepalive = declare.integer("tcp-keepalive", 300, 0, INT_MAX);
    timeout = declare.integer("timeout", 0, 0, INT_MAX);
    unixsocket = declare.text("unixsocket", "", IMMUTABLE);
    unixsocketperm =
        declare.number("unixsocketperm", NumberDirective.Form.OCTAL, 0, 0, 0777, IMMUTABLE);
    unixsocketgroup = declare.text("unixsocketgroup", "", IMMUTABLE);
    socketMarkId = declare.integer("socket-mark-id", 0, 0, 0xFFFFFFFFL, IMMUTABLE);
    maxclients = declare.integer("maxclients", 10000, 1, 0xFFFFFFFFL);
    maxmemoryClients =
        declare.number(
            "maxmemory-clients", NumberDirective.Form.MEMORY_OR_PERCENT, 0, -100, LONG_MAX);
    clientQueryBufferLimit =
        declare.memory("client-query-buffer-limit", 1024 * MEGA, MEGA, LONG_MAX);
    protoMaxBulkLen = declare.memory("proto-max-bulk-len", 512 * MEGA, MEGA, LONG_MAX);
    clientOutputBufferLimit =
        declare.value(
            "client-output-buffer-limit",
            new OutputBufferLimits.Format(),
            OutputBufferLimits.DEFAULT,
            MANY_ARGUMENTS);
    trackingTableMaxKeys = declare.integer("tracking-table-max-keys", 1000000, 0, LONG_MAX);
    ioThreads = declare.integer("io-threads", 1, 1, 128, IMMUTABLE);
    ioThreadsDoReads = declare.bool("io-threads-do-reads", false, IMMUTABLE);
    ioTransport = declare.choice("io-transport", IoTransport.AUTO);
    ioPollTime = declare.integer("io-poll-time", 200, 0, 10_000);
    executorAffinity = declare.bool("executor-affinity", true);
  }
}
