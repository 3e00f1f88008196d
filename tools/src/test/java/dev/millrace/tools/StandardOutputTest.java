package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class StandardOutputTest {
  @Test
  void aCommandShouldFailIfItsOutputIsLost() throws IOException {
    StringWriter err = new StringWriter();
    StandardOutput output = new StandardOutput(new FileOutputStream("/dev/full"));
    assertThat(output.exitCode(0, new PrintWriter(err))).isZero();
    try (PrintWriter out = new PrintWriter(output, false, StandardCharsets.UTF_8)) {
      out.println("a report");
    }

    assertThat(output.exitCode(0, new PrintWriter(err))).isOne();
    assertThat(err.toString()).contains("cannot write to standard output");
  }
}
