package dev.millrace.tools.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.Waits;
import dev.millrace.tools.combinations.Server;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The server processes of one test, each of any {@link Product}. */
final class Instances implements AutoCloseable {
  private final Path root;
  private final List<ServerProcess> started = new ArrayList<>();

  Instances(Path root) {
    this.root = root;
  }

  Instance start(Product product, Server.Role role, String directives) throws Exception {
    return new Instance(product, role, directives);
  }

  @Override
  public void close() {
    started.forEach(ServerProcess::close);
  }

  /** A server or Sentinel with its own configuration file. */
  final class Instance {
    final int port = ServerProcess.freePort();
    final Path directory = root.resolve("" + port);
    final Path file = directory.resolve("conf");
    final Path log = directory.resolve("log");
    final Product product;
    private final ProcessBuilder program;
    private ServerProcess process;

    private Instance(Product product, Server.Role role, String directives) throws Exception {
      this.product = product;
      Files.createDirectory(directory);
      Files.writeString(
          file, "bind 127.0.0.1 -::1\nport " + port + "\ndir " + directory + "\n" + directives);
      program = product.program(role, file);
      process = launch();
    }

    private ServerProcess launch() throws Exception {
      started.add(new ServerProcess(file.toString(), port, program, log));
      started.getLast().awaitReady();
      return started.getLast();
    }

    void kill() {
      process.close();
    }

    void restart() throws Exception {
      kill();
      process = launch();
    }

    String run(String command) {
      try (RespClient client = RespClient.connect(port)) {
        return client.text((Object[]) command.split(" ", -1));
      }
    }

    String info(String field) {
      return run("INFO").replaceAll("(?s).*\n" + field + ":([^\r]*).*", "$1");
    }

    void await(String command, String expected) {
      Waits.until(command, () -> assertThat(run(command)).contains(expected));
    }
  }
}
