package dev.millrace.engine.web;

import dev.millrace.engine.part.OwnCommands;
import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Asks the server by its own commands. Any thread. */
final class Questions {
  private static final int SECONDS_MAX = 5;

  private final ExecutorCalls executor;
  private final OwnCommands commands;
  private final Readiness readiness;

  Questions(PartContext server) {
    executor = new ExecutorCalls(server.executor());
    commands = server.commands();
    readiness = new Readiness(server);
  }

  /**
   * Runs a command and gives its answer in RESP3.
   *
   * @throws IOException when the server is too busy to answer
   */
  byte[] ask(String... words) throws IOException {
    List<byte[]> command =
        Stream.of(words).map(word -> word.getBytes(StandardCharsets.US_ASCII)).toList();
    return onExecutor(() -> commands.answer(command));
  }

  /** Why the server is not ready; empty if it is. */
  Optional<String> obstacle(Readiness.Purpose purpose) throws IOException {
    return onExecutor(() -> readiness.obstacle(purpose));
  }

  private <T> T onExecutor(Supplier<T> question) throws IOException {
    try {
      return executor.ask(question, Duration.ofSeconds(SECONDS_MAX));
    } catch (TimeoutException e) {
      throw new IOException("the server has not responded for " + SECONDS_MAX + " seconds", e);
    } catch (ExecutionException e) {
      throw new IOException("the server failed to respond", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** INFO's text. */
  String info(String... sections) throws IOException {
    String[] words = new String[sections.length + 1];
    words[0] = "INFO";
    System.arraycopy(sections, 0, words, 1, sections.length);
    return Json.textOf(ask(words));
  }
}
