package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.tools.Replies;
import dev.millrace.tools.Waits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A client that appends sequence numbers to the keys of one slot, and discovers the master as real
 * clients do.
 */
final class Writer implements AutoCloseable {
  /**
   * The number of keys per writer. After writing each key once, the writer keeps updating only a
   * few of them. A master that loses its data therefore ends up with fewer than half of the keys.
   */
  static final int KEYS = 24;

  private static final int CHANGING_KEYS = 6;
  private static final int PAUSE_MILLIS = 80;
  private static final String DELETABLE = "deletable";

  private final String tag;
  private final Deployment deployment;
  private final Model model;
  private final SplittableRandom random;
  private final Thread thread;
  private final Map<Server, RespClient> connections = new HashMap<>();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private @Nullable Server master;
  private volatile String lastError = "";
  private volatile boolean stopped;

  Writer(String tag, Deployment deployment, Model model, SplittableRandom random) {
    this.tag = tag;
    this.deployment = deployment;
    this.model = model;
    this.random = random;
    thread = Thread.ofPlatform().name("writer-" + tag).unstarted(this::run);
  }

  static boolean deletes(String key) {
    return key.contains(DELETABLE);
  }

  void start() {
    thread.start();
  }

  int acknowledged() {
    return acknowledged.get();
  }

  void awaitAcknowledged(int count) {
    Waits.until(
        "writer " + tag + " has written",
        () -> assertThat(acknowledged()).as(lastError).isGreaterThanOrEqualTo(count));
  }

  private void run() {
    for (int number = 0; !stopped; number++) {
      boolean isFilling = acknowledged() < KEYS;
      int index = isFilling ? acknowledged() : random.nextInt(CHANGING_KEYS);
      String key = "{" + tag + "}" + (index < CHANGING_KEYS / 2 ? DELETABLE : "") + index;
      try {
        write(key, deletes(key) && random.nextInt(4) == 0 ? Model.DELETE : number);
        Waits.pause(isFilling ? 0 : PAUSE_MILLIS);
      } catch (IOException | UncheckedIOException | IllegalStateException e) {
        lastError = e.toString();
        disconnect();
        Waits.pause(4 * PAUSE_MILLIS);
      }
    }
    disconnect();
  }

  private void write(String key, int number) throws IOException {
    Server node = master == null ? discover() : master;
    master = node;
    Object reply = send(node, key, number);
    while (reply instanceof RespError error && error.code().matches("MOVED|ASK") && !stopped) {
      node = deployment.site.at(error.text().split(" ", -1)[2]);
      if (error.code().equals("ASK")) {
        connection(node).text("ASKING");
      } else {
        master = node;
      }
      reply = send(node, key, number);
    }
    if (reply instanceof RespError error) {
      throw new IllegalStateException(node + ": " + error.text());
    }
    acknowledged.incrementAndGet();
  }

  /**
   * Sends a write. Records it in the model, unless the reply shows that the write was not executed.
   */
  private @Nullable Object send(Server node, String key, int number) throws IOException {
    RespClient client = connection(node);
    long sentMillis = System.currentTimeMillis();
    Model.Write unknown = new Model.Write(number, node.toString(), sentMillis, Model.NEVER);
    try {
      Object reply =
          number == Model.DELETE
              ? client.call("DEL", key)
              : client.call("APPEND", key, number + ",");
      if (!(reply instanceof RespError error)) {
        model.add(
            key, new Model.Write(number, node.toString(), sentMillis, System.currentTimeMillis()));
      } else if (error.code().equals("UNCOMMITTED")) {
        model.add(key, unknown);
      }
      return reply;
    } catch (UncheckedIOException e) {
      model.add(key, unknown);
      throw e;
    }
  }

  private Server discover() throws IOException {
    List<Server> entryPoints = List.copyOf(deployment.entryPoints());
    Server entryPoint = entryPoints.get(random.nextInt(entryPoints.size()));
    if (entryPoint.role == Server.Role.NODE) {
      return entryPoint;
    }
    try (RespClient monitor = entryPoint.connect(Access.User.ADMIN)) {
      List<?> address = Replies.list(monitor.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"));
      return deployment.site.at(
          RespClient.render(address.get(0)) + ":" + RespClient.render(address.get(1)));
    }
  }

  private RespClient connection(Server node) throws IOException {
    RespClient client = connections.get(node);
    if (client == null) {
      client = node.connect(Access.User.APP);
      connections.put(node, client);
    }
    return client;
  }

  private void disconnect() {
    connections.values().forEach(RespClient::close);
    connections.clear();
    master = null;
  }

  @Override
  public void close() {
    stopped = true;
    Waits.until(
        thread.getName() + " has ended",
        () -> assertThat(thread.join(Duration.ofSeconds(1))).isTrue());
  }
}
