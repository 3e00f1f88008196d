package dev.millrace.bench.commands;

import dev.millrace.engine.client.RequestWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Encoded commands that are sent at once. */
final class Batch {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final int commands;

  private Batch(int commands) {
    this.commands = commands;
  }

  /** Encodes commands as a batch. Each char of an argument becomes one byte (ISO-8859-1). */
  static Batch of(List<List<String>> commands) {
    Batch batch = new Batch(commands.size());
    commands.forEach(
        each -> batch.bytes.writeBytes(RequestWriter.encode(StandardCharsets.ISO_8859_1, each)));
    return batch;
  }

  /** Creates a batch that repeats one {@link Template} line. */
  static Batch of(String line, int times) {
    return new Template(line).batch(0, times);
  }

  static Batch of(String line) {
    return of(line, 1);
  }

  int commands() {
    return commands;
  }

  void writeTo(OutputStream out) throws IOException {
    bytes.writeTo(out);
  }
}
