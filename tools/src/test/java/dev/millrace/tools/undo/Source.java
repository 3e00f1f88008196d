package dev.millrace.tools.undo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.EveryType;
import dev.millrace.tools.aof.Timeline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A server whose AOF holds a job, and the period of that job. */
final class Source implements AutoCloseable {
  final InProcessServer server;
  private long from;
  private long to;

  Source(String... more) {
    String options =
        "--redis-version 8.8 --appendonly yes --aof-segment-size 64kb --repl-diskless-sync-delay 0";
    server =
        InProcessServer.start(
            Stream.concat(Stream.of(options.split(" ")), Stream.of(more)).toArray(String[]::new));
  }

  /** Sends commands that are separated by semicolons. */
  void send(String commands) {
    EveryType.send(server, commands);
  }

  String text(String command) {
    return server.client().text((Object[]) command.split(" "));
  }

  void job(String commands) {
    job(() -> send(commands));
  }

  /** Makes the period that of these writes. */
  void job(Runnable writes) {
    from = server.offset();
    writes.run();
    to = server.offset();
  }

  long from() {
    return from;
  }

  long to() {
    return to;
  }

  /** Waits until the time of the latest write is recorded, at the end of its second. */
  void awaitTimes() {
    long end = server.offset();
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() ->
            assertThat(Timeline.of(server.directory()).newest().times().firstFrom(end))
                .isNotNull());
  }

  /** Runs a tool on the server's directory. */
  CommandLineRun run(String tool, Object... options) {
    return runOn(server.directory(), tool, List.of(options));
  }

  /** Runs undo on the period. */
  CommandLineRun undo(String key, Object... options) {
    return undoFrom(server.directory(), key, options);
  }

  CommandLineRun undoFrom(Path directory, String key, Object... options) {
    List<Object> all = new ArrayList<>(List.of(key, "--from-offset", from, "--to-offset", to));
    all.addAll(List.of(options));
    return runOn(directory, "undo", all);
  }

  /** Undoes the period on the server itself. */
  CommandLineRun apply(String key, Object... options) {
    return undo(
        key,
        Stream.concat(Stream.of("--into", address(), "--apply"), Stream.of(options)).toArray());
  }

  String address() {
    return EveryType.address(server);
  }

  private static CommandLineRun runOn(Path directory, String tool, List<Object> options) {
    return CommandLineRun.of(Stream.concat(Stream.of(tool, directory), options.stream()).toArray());
  }

  /** Checks the exit code, and returns the output. */
  static String outputOf(CommandLineRun run, int status) {
    assertThat(run.status()).as("%s", run).isEqualTo(status);
    return run.out() + run.err();
  }

  @Override
  public void close() {
    server.close();
  }
}
