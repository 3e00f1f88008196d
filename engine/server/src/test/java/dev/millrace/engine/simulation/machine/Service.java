package dev.millrace.engine.simulation.machine;

import dev.millrace.aof.files.WholeFile;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A server that is installed on a host of its own, with a disk and a configuration file that it can
 * rewrite. It runs with the plugins on the class path.
 */
public final class Service {
  private static final String DIRECTORY = "data";
  private static final String CONFIG_DIRECTORY = "etc";
  private static final String CONFIG_FILE = "/etc/millrace.conf";
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(1);

  public final Host host;
  public final SimulatedDisk disk;
  private final World world;
  private final Mode mode;
  private final SplittableRandom random;
  private final List<Consumer<String>> logListeners = new ArrayList<>();
  private final List<Runnable> endListeners = new ArrayList<>();
  private final List<Runnable> diskListeners = new ArrayList<>();
  private @Nullable Node node;
  private boolean hasLoaded;

  /** Installs the server without starting it. */
  public Service(World world, String name, Mode mode, List<String> directives) {
    this.world = world;
    this.mode = mode;
    random = world.random().split();
    host = world.host(name);
    Device device = new Device(random.split(), this::awaitDisk);
    disk = new SimulatedDisk(device, host::currentTimeMillis, 1L << 30);
    disk.format(DIRECTORY);
    disk.format(CONFIG_DIRECTORY);
    configure(directives);
    onLogLine(line -> hasLoaded |= line.contains("Ready to accept connections"));
  }

  /** Replaces the configuration file. */
  public void configure(List<String> directives) {
    List<String> lines = new ArrayList<>(Node.DEFAULTS);
    lines.add("dir /" + DIRECTORY);
    lines.addAll(directives);
    try (FileSystem files = disk.mount()) {
      WholeFile.write(
          files.getPath(CONFIG_FILE),
          files.getPath(CONFIG_FILE + ".new"),
          String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts the server unless it is running. Does not wait until it is ready. */
  public void start() {
    if (isRunning()) {
      return;
    }
    world.trace(this + " starts");
    hasLoaded = false;
    FileSystem files = disk.mount();
    node =
        host.start(
            files, new ServerArguments(ServerArguments.Action.RUN, mode, CONFIG_FILE, false, ""));
    node.onLogLine(line -> logListeners.forEach(listener -> listener.accept(line)));
    node.onEnd(() -> ended(files));
  }

  private void ended(FileSystem files) {
    try {
      files.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    endListeners.forEach(Runnable::run);
  }

  /** The latest process, which may have ended. */
  public Node node() {
    return Objects.requireNonNull(node, "never started");
  }

  public boolean isRunning() {
    return node != null && node.isRunning();
  }

  /** Whether the server runs, has loaded its dataset and is not frozen. */
  public boolean isReady() {
    return isRunning() && hasLoaded && !node().isFrozen();
  }

  /** Adds a listener for the server log of every process. It must not block. */
  public void onLogLine(Consumer<String> listener) {
    logListeners.add(listener);
  }

  /** Adds an action to run after each crash or exit. It must not block. */
  public void onEnd(Runnable action) {
    endListeners.add(action);
  }

  /** Adds an action to run before each disk operation. It must not block. */
  public void onDiskOperation(Runnable action) {
    diskListeners.add(action);
  }

  private void awaitDisk(long nanos) {
    try {
      diskListeners.forEach(Runnable::run);
    } catch (AssertionError | RuntimeException e) {
      world.scheduler.fail(e);
    }
    world.scheduler.sleep(nanos);
  }

  public void kill() {
    node().crash();
  }

  public void terminate() {
    node().terminate();
  }

  public void freeze() {
    node().freeze();
  }

  public void thaw() {
    node().thaw();
  }

  public void cutPower() {
    kill();
    disk.cutPower(random);
  }

  /** Kills the server and empties its data directory. The configuration file stays. */
  public void wipe() {
    kill();
    disk.format(DIRECTORY);
  }

  /** Runs one command. A broken connection or a timeout is returned as an error. */
  public Reply call(String... command) {
    try (RespClient client = world.connect(host)) {
      client.timeout(REPLY_TIMEOUT);
      return client.call(command);
    } catch (IOException e) {
      return new Reply.Failure("DISCONNECTED " + e.getMessage());
    }
  }

  @Override
  public String toString() {
    return host.name();
  }
}
