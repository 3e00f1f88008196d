package dev.millrace.bench.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A server to benchmark, with its command line. All contenders get the same directives, except for
 * the settings that the benchmark compares.
 *
 * @param title the name shown in tables
 * @param program the executable, and the arguments that precede the directives
 * @param ownDirectives directives for this contender only, appended after the common ones
 */
public record Contender(String title, List<String> program, List<String> ownDirectives) {
  /** Returns the Millrace server of this checkout, started through its launcher script. */
  public static Contender millrace() throws IOException {
    String home = System.getProperty("millrace.home");
    if (home == null) {
      throw new IOException("start this with its script in bench/");
    }
    return millrace(Path.of(home, "millrace"));
  }

  /** Returns the Millrace server that the given launcher script starts. */
  public static Contender millrace(Path launcher) {
    return new Contender(
        "Millrace", List.of(launcher.toAbsolutePath().toString(), "server"), List.of());
  }

  /** A {@code redis-server}, or any server that accepts the same directives. */
  public static Contender redis(String title, String program) {
    return new Contender(title, List.of(absolute(program)), List.of());
  }

  /**
   * Parses {@code TITLE=PATH} with optional arguments, such as {@code Redis=redis-server
   * --io-threads 4}. The directives begin at the first argument that starts with {@code --}. They
   * override the directives that all servers share.
   */
  public static Contender parse(String text) {
    int equals = text.indexOf('=');
    if (equals < 1 || equals == text.length() - 1) {
      throw new IllegalArgumentException("'" + text + "' is not TITLE=PATH");
    }
    String command = text.substring(equals + 1);
    List<String> words =
        new ArrayList<>(
            Files.exists(Path.of(command)) ? List.of(command) : List.of(command.split(" +", -1)));
    words.set(0, absolute(words.getFirst()));
    List<String> program = words.stream().takeWhile(word -> !word.startsWith("--")).toList();
    return new Contender(
        text.substring(0, equals), program, words.subList(program.size(), words.size()));
  }

  /**
   * Makes a relative program path absolute, because each server runs in its own working directory.
   */
  private static String absolute(String program) {
    return program.contains("/") ? Path.of(program).toAbsolutePath().toString() : program;
  }

  /** Returns a copy with a different title and additional directives. */
  public Contender with(String otherTitle, List<String> directives) {
    List<String> all = new ArrayList<>(ownDirectives);
    all.addAll(directives);
    return new Contender(otherTitle, program, all);
  }

  public Contender with(List<String> directives) {
    return with(title, directives);
  }

  /** Splits directives such as {@code --appendonly yes} into arguments. */
  public static List<String> words(String directives) {
    return List.of(directives.split(" ", -1));
  }

  /**
   * Builds the command line that starts the server.
   *
   * @param prefix a wrapper command such as {@code taskset -c 0}, or an empty list
   */
  List<String> command(List<String> prefix, int port, Path directory, List<String> directives) {
    List<String> command = new ArrayList<>(prefix);
    command.addAll(program);
    command.addAll(List.of("--port", Integer.toString(port), "--dir", directory.toString()));
    command.addAll(List.of("--bind", "127.0.0.1"));
    command.addAll(directives);
    command.addAll(ownDirectives);
    return command;
  }
}
