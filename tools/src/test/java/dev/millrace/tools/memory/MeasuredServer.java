package dev.millrace.tools.memory;

import dev.millrace.engine.server.MillraceServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A server process with the launcher's JVM flags, so that its memory is that of production. */
final class MeasuredServer implements Peer, AutoCloseable {
  private static final Path CONFIG = Path.of("..", "config").toAbsolutePath();

  private final ServerProcess process;
  private final RespClient client;

  MeasuredServer(Path directory, int port, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> command = java("jvm", "program", "server");
    // The tests' AOT cache is used only with the module options with which it was made.
    command.add("--add-opens=java.base/java.lang=ALL-UNNAMED");
    command.addAll(LiveServer.classPath());
    command.add(MillraceServer.class.getName());
    command.addAll(List.of("--port", Integer.toString(port), "--bind", "127.0.0.1"));
    command.addAll(List.of("--dir", Files.createDirectories(directory).toString()));
    command.addAll(arguments);
    ProcessBuilder program = new ProcessBuilder(command);
    program.environment().put("MALLOC_ARENA_MAX", "2");
    String name = directory.getFileName().toString();
    process = new ServerProcess(name, port, program, directory.resolveSibling(name + ".log"));
    process.awaitReady();
    client = RespClient.connect(port);
  }

  /** The start of a command line, with these files of flags from the directory {@code config}. */
  static List<String> java(String... flags) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    Stream.of(flags).forEach(name -> command.add("@" + CONFIG.resolve(name + ".flags")));
    return command;
  }

  @Override
  public int port() {
    return process.port();
  }

  @Override
  public RespClient client() {
    return client;
  }

  /** The most resident memory since the start, in megabytes. */
  long residentPeakMegabytes() throws IOException {
    Path status = Path.of("/proc", Long.toString(process.process().pid()), "status");
    String line =
        Files.readAllLines(status).stream()
            .filter(each -> each.startsWith("VmHWM:"))
            .findAny()
            .orElseThrow();
    return Long.parseLong(line.replaceAll("\\D", "")) >> 10;
  }

  /** Stops the server cleanly. */
  @Override
  public void close() {
    client.close();
    process.process().destroy();
    boolean _ = process.awaitExit();
    process.close();
  }
}
