package dev.millrace.bench.commands;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.commands.Workload.Step;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** The job queue BullMQ, whose producer and worker run in a Node.js process. */
final class BullMq {
  private static final String VERSION = "6.9.0";
  private static final String CLIENT = "ioredis@5.8.2";
  private static final int JOBS = 200;

  private BullMq() {}

  static Workload workload() {
    return new Workload(
        Kind.APPLICATION, "a job of BullMQ " + VERSION, Set.of(), (clients, _) -> open(clients));
  }

  private static Step open(Clients clients) throws IOException {
    Process node =
        new ProcessBuilder(
                "node", "-e", Catalog.text("bullmq.js"), Integer.toString(clients.port()))
            .directory(installed().toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    clients.onClose(node::destroy);
    Writer requests = node.outputWriter(StandardCharsets.US_ASCII);
    BufferedReader completions = node.inputReader(StandardCharsets.US_ASCII);
    return () -> {
      requests.append(JOBS + "\n").flush();
      if (completions.readLine() == null) {
        throw new IOException("BullMQ has failed; its message is above");
      }
      return JOBS;
    };
  }

  private static Path installed() throws IOException {
    Path directory = Path.of(System.getProperty("user.home"), ".cache/millrace/bullmq-" + VERSION);
    if (Files.exists(directory.resolve("package-lock.json"))) {
      return directory;
    }
    Files.createDirectories(directory);
    Process npm =
        new ProcessBuilder(
                "npm",
                "install",
                "--prefix",
                directory.toString(),
                "--ignore-scripts",
                "--no-audit",
                "--no-fund",
                "bullmq@" + VERSION,
                CLIENT)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try {
      if (npm.waitFor() != 0) {
        throw new IOException("npm could not install BullMQ into " + directory);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while npm was installing BullMQ");
    }
    return directory;
  }
}
