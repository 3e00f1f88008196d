package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node, Sentinel or voter of a test deployment. It has an address, a configuration file, a
 * volume, and a process while it runs.
 *
 * <p>Owned by: the test's thread; {@link #connect} may be called from any thread.
 */
public final class Server implements AutoCloseable {
  /** The program that the process runs. */
  public enum Role {
    NODE,
    SENTINEL,
    VOTER
  }

  /** Sentinels have a password of their own. */
  static final String SENTINEL_PASSWORD = "sentinel-password";

  final Role role;
  final String host;
  final int port = ServerProcess.freePort();
  private final int httpPort = ServerProcess.freePort();
  private final Supplier<Release> release;
  private final Access access;
  private final Path directory;
  private @Nullable ServerProcess process;
  private @Nullable RespClient admin;

  Server(Role role, int number, Supplier<Release> release, Access access, Path root)
      throws IOException {
    this.role = role;
    this.release = release;
    this.access = access;
    host = access.host(number);
    directory = root.resolve(toString());
    Files.createDirectories(volume());
  }

  String address() {
    return host + ":" + port;
  }

  Path volume() {
    return directory.resolve("volume");
  }

  /** Writes the configuration file from scratch. */
  void configure(List<String> directives) throws IOException {
    List<String> lines = new ArrayList<>(access.portDirectives(port));
    lines.addAll(List.of("bind 127.0.0.1", "http-port " + httpPort, "dir " + volume()));
    lines.addAll(
        role == Role.SENTINEL
            ? List.of("requirepass " + SENTINEL_PASSWORD)
            : access.authDirectives(role));
    lines.addAll(directives);
    Files.write(directory.resolve("conf"), lines);
  }

  /** Replaces one directive in the configuration file, for the next start. */
  void reconfigure(String name, String value) throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(directory.resolve("conf")));
    lines.replaceAll(line -> line.startsWith(name + " ") ? name + " " + value : line);
    Files.write(directory.resolve("conf"), lines);
  }

  /** Removes from the configuration file what Redis does not know. */
  void removeOwnDirectives() throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(directory.resolve("conf")));
    lines.removeIf(
        line -> line.matches("(http-port|tls-auto-reload-interval) .*|user .*millrace\\|.*"));
    Files.write(directory.resolve("conf"), lines);
  }

  void start() throws IOException {
    process =
        new ServerProcess(
            toString(),
            port,
            release.get().server(role, directory.resolve("conf")),
            directory.resolve("log"));
  }

  ServerProcess process() {
    return Objects.requireNonNull(process);
  }

  /** Sends SIGTERM, and requires a clean exit. */
  void stop() {
    process().process().destroy();
    assertThat(process().awaitExit()).as("%s ends", this).isTrue();
    assertThat(process().exitStatus()).as("the exit status of %s", this).isZero();
  }

  void kill() {
    process().close();
  }

  /** Takes a crash-consistent copy of the running server's volume. */
  void snapshotVolume() throws IOException, InterruptedException {
    process().pause();
    try {
      Program.run(directory, "cp", "-a", "volume", "snapshot").outputOfSuccess();
    } finally {
      process().resume();
    }
  }

  boolean hasSnapshot() {
    return Files.exists(directory.resolve("snapshot"));
  }

  void restoreVolume() throws IOException {
    ServerProcess.delete(volume());
    Files.move(directory.resolve("snapshot"), volume());
  }

  /** Empties the volume and deletes its snapshot. */
  void loseVolume() throws IOException {
    if (hasSnapshot()) {
      ServerProcess.delete(directory.resolve("snapshot"));
    }
    ServerProcess.delete(volume());
    Files.createDirectory(volume());
  }

  RespClient connect(Access.User user) throws IOException {
    RespClient client = access.connect(port);
    try {
      if (role == Role.SENTINEL) {
        client.text("AUTH", SENTINEL_PASSWORD);
      } else {
        client.text("AUTH", access.name(user), access.password());
      }
      return client;
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }

  /** The administrator's connection. It is opened again if it has been closed. */
  RespClient client() {
    try {
      if (admin == null || !isOpen(admin)) {
        admin = connect(Access.User.ADMIN);
      }
      return admin;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isOpen(RespClient client) {
    try {
      client.call("PING");
      return true;
    } catch (UncheckedIOException closed) {
      client.close();
      return false;
    }
  }

  /** Runs a command that must not fail. */
  String run(Object... command) {
    return client().text(command);
  }

  /** Returns a field of {@code INFO replication}, or an empty string if the field is missing. */
  String info(String field) {
    return run("INFO", "replication")
        .lines()
        .filter(line -> line.startsWith(field + ":"))
        .map(line -> line.substring(field.length() + 1))
        .findFirst()
        .orElse("");
  }

  void assertHttpOk(String path) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), httpPort)) {
      socket.setSoTimeout(RespClient.TIMEOUT_MILLIS);
      socket
          .getOutputStream()
          .write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8));
      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .as("%s of %s", path, this)
          .contains(" 200 OK");
    }
  }

  @Override
  public void close() {
    if (process != null) {
      process.close();
    }
    if (admin != null) {
      admin.close();
    }
  }

  @Override
  public String toString() {
    return role.name().toLowerCase(Locale.ROOT) + "-" + port;
  }
}
