package dev.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.servers.Contender;
import dev.millrace.engine.testing.LiveServer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.ExitCode;

/** One run of a script's main class in this JVM, with the tests' own build as Millrace. */
public record ScriptRun(int status, String report, String progress) {
  /** Runs a command line whose arguments have no spaces, followed by {@code more}. */
  public static ScriptRun of(String commandLine, String... more) {
    List<String> unrehearsed = List.of("--warm-up", "no");
    return of(new Contender("Millrace", LiveServer.program(), unrehearsed), commandLine, more);
  }

  public static ScriptRun of(Contender millrace, String commandLine, String... more) {
    List<String> arguments = new ArrayList<>(Contender.words(commandLine));
    arguments.addAll(List.of(more));
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int status = Scripts.execute(millrace, arguments, new PrintWriter(out), new PrintWriter(err));
    return new ScriptRun(status, out.toString(), err.toString());
  }

  /** Returns the report of a run that must have succeeded. */
  public String success() {
    assertThat(status).as("%s", progress).isZero();
    return report;
  }

  /** Returns the report of a run that must have failed with these messages. */
  public String failure(String... messages) {
    assertThat(status).as("%s", progress).isEqualTo(ExitCode.SOFTWARE);
    assertThat(progress).contains(messages);
    assertThat(report).contains("Incomplete");
    return report;
  }
}
