package dev.millrace.engine.consensus;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A voter in a child process, which can be killed and restarted on the same directory. */
final class VoterProcess implements AutoCloseable {
  private final int port;
  private final Path directory = ServerProcess.newDirectory("voter-");
  private final String voters;
  private ServerProcess process;

  /**
   * Starts a voter.
   *
   * @param voters the space-separated addresses for {@code consensus-voters}, which need not
   *     include the address of this voter
   */
  VoterProcess(int port, String voters, String... more) throws IOException, InterruptedException {
    this.port = port;
    this.voters = voters;
    process = started(more);
  }

  static String address(int port) {
    return "127.0.0.1:" + port;
  }

  private ServerProcess started(String... more) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(LiveServer.program());
    command.addAll(List.of("--port", Integer.toString(port), "--bind", "127.0.0.1"));
    command.addAll(List.of("--dir", directory.toString(), "--consensus-voters"));
    command.addAll(List.of(voters.split(" ")));
    command.addAll(List.of(more));
    command.add("--voter");
    ServerProcess begun =
        new ServerProcess(
            "voter", port, new ProcessBuilder(command), directory.resolve("voter.log"));
    begun.awaitReady();
    return begun;
  }

  int port() {
    return port;
  }

  RespClient connect() {
    return RespClient.connect(port);
  }

  void kill() {
    process.close();
  }

  /** Stops the voter cleanly, which writes a Raft snapshot. */
  void stop() {
    process.process().destroy();
    boolean _ = process.awaitExit();
  }

  Path directory() {
    return directory;
  }

  /** Kills the voter and deletes its Raft state. */
  void loseDisk() {
    kill();
    ServerProcess.delete(directory.resolve("votes"));
  }

  void restart(String... more) throws IOException, InterruptedException {
    process = started(more);
  }

  @Override
  public void close() {
    process.close();
    ServerProcess.delete(directory);
  }
}
