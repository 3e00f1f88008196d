package dev.millrace.tools.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.engine.testing.Program;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/**
 * An application in JavaScript or Python. It reads a line {@code get KEY} or {@code set KEY VALUE},
 * and answers with {@code +RESULT} or {@code -ERROR}.
 */
final class ScriptApplication implements Application {
  private final Process process;

  private ScriptApplication(Path directory, Path interpreter, String script, Object... arguments)
      throws IOException {
    try (InputStream source = getClass().getResourceAsStream("/clients/" + script)) {
      Files.write(directory.resolve(script), Objects.requireNonNull(source).readAllBytes());
    }
    ProcessBuilder program = new ProcessBuilder(interpreter.toString(), script);
    for (Object argument : arguments) {
      program.command().add(argument.toString());
    }
    process =
        program
            .directory(directory.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
  }

  static Application node(Path directory, Library library, Way way, int port) throws IOException {
    if (!Files.exists(directory.resolve("node_modules"))) {
      String install = " install --no-audit --no-fund --prefix . ioredis@6.2.0 redis@6.4.0";
      Program.run(directory, (Program.require("npm") + install).split(" ", -1)).outputOfSuccess();
    }
    return new ScriptApplication(
        directory, Program.require("node"), "application.js", library, way, port);
  }

  static Application python(Path directory, Way way, int port) throws IOException {
    String installed = System.getenv("HOME") + "/.cache/millrace/redis-py-7.4.0/bin";
    Path python = Path.of(System.getenv().getOrDefault("REDIS_PY", installed), "python");
    return new ScriptApplication(directory, python, "application.py", way, port);
  }

  @Override
  public String get(String key) {
    return ask("get " + key);
  }

  @Override
  public void set(String key, String value) {
    ask("set " + key + " " + value);
  }

  private String ask(String request) {
    try {
      process.outputWriter(UTF_8).append(request).append('\n').flush();
      String answer = process.inputReader(UTF_8).readLine();
      if (answer == null || !answer.startsWith("+")) {
        throw new IOException(request + ": " + answer);
      }
      return answer.substring(1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
