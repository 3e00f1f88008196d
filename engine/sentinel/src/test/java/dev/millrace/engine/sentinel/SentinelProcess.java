package dev.millrace.engine.sentinel;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A Millrace or stock Sentinel in a child process, on a free local port. */
public final class SentinelProcess implements AutoCloseable {
  private final Path directory = ServerProcess.newDirectory("stock-sentinel-");
  private final Path file = directory.resolve("sentinel.conf");
  private final ServerProcess process;
  private final RespClient client;

  private SentinelProcess(List<String> program, List<String> directives, String extraConfig)
      throws IOException, InterruptedException {
    int port = ServerProcess.freePort();
    StringBuilder lines = new StringBuilder("bind 127.0.0.1\nport " + port + "\n" + extraConfig);
    directives.forEach(directive -> lines.append("sentinel ").append(directive).append('\n'));
    Files.writeString(file, lines);
    List<String> command = new ArrayList<>(program);
    command.addAll(List.of(file.toString(), "--sentinel"));
    process =
        new ServerProcess("sentinel", port, new ProcessBuilder(command), directory.resolve("log"));
    process.awaitReady();
    client = RespClient.connect(port);
    client.call("HELLO", "3");
  }

  /** Starts a stock Sentinel with these {@code sentinel} directives. */
  public static SentinelProcess stock(List<String> directives) {
    return stock(directives, "");
  }

  /** Starts a Sentinel of a later Redis or Valkey with these {@code sentinel} directives. */
  static SentinelProcess stock(LaterPeers peer, List<String> directives) {
    return start(List.of(peer.server().toString()), directives, "");
  }

  /** Starts a Millrace Sentinel with these {@code sentinel} directives. */
  public static SentinelProcess ours(List<String> directives) {
    return ours(directives, "");
  }

  /** Starts a stock Sentinel with additional configuration lines. */
  static SentinelProcess stock(List<String> directives, String extraConfig) {
    return start(List.of(Program.require("redis-server").toString()), directives, extraConfig);
  }

  /** Starts a Millrace Sentinel with additional configuration lines. */
  static SentinelProcess ours(List<String> directives, String extraConfig) {
    return start(LiveServer.program(), directives, extraConfig);
  }

  private static SentinelProcess start(
      List<String> program, List<String> directives, String extraConfig) {
    try {
      return new SentinelProcess(program, directives, extraConfig);
    } catch (IOException e) {
      throw new IllegalStateException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  public RespClient client() {
    return client;
  }

  int port() {
    return process.port();
  }

  String lastLines() {
    return process.lastLines();
  }

  /**
   * Flushes the configuration file and returns its {@code sentinel} directives, with quotes
   * removed.
   */
  public List<String> directives() throws IOException {
    client.call("SENTINEL", "FLUSHCONFIG");
    return Files.readAllLines(file).stream()
        .filter(line -> line.startsWith("sentinel "))
        .map(line -> line.substring("sentinel ".length()).replace("\"", ""))
        .toList();
  }

  @Override
  public void close() {
    client.close();
    process.close();
    ServerProcess.delete(directory);
  }
}
