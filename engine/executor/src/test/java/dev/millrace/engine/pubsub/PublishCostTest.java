package dev.millrace.engine.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Checks that publishing allocates no heap memory, even with many subscribers (law L6). The
 * measurement runs in a separate JVM. The test JVM has off-heap memory checks enabled, and those
 * record a stack trace for each allocation.
 */
class PublishCostTest {
  private static final int LISTENERS = 200;
  private static final int MESSAGES = 2_000;

  /** The tolerated total allocation, which covers JVM noise unrelated to publishing. */
  private static final long NOISE_BYTES = 16 * 1024;

  @Test
  void l6_publishingAllocatesNothing() throws IOException, InterruptedException {
    Process probe =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                PublishCostTest.class.getName())
            .redirectErrorStream(true)
            .start();
    String out = new String(probe.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(probe.waitFor(60, TimeUnit.SECONDS)).isTrue();
    String measured =
        out.lines().filter(line -> line.startsWith("measured ")).findFirst().orElseThrow();
    assertThat(Long.parseLong(measured.split(" ")[1])).as(measured).isLessThan(NOISE_BYTES);
  }

  /**
   * Publishes many messages, and prints how many heap bytes the publishing allocated. The test runs
   * this method in a separate JVM.
   */
  public static void main(String[] arguments) {
    ReplyPool pool = new ReplyPool();
    Clients clients = new Clients();
    Config config = new Config();
    try (SlabAllocator memory = new SlabAllocator();
        Region buffer = new Region(4096);
        PubSub pubSub =
            new PubSub(
                memory, new Outbox(clients, config.network.clientOutputBufferLimit::value))) {
      byte[] text = "channel-1channel*a message".getBytes(StandardCharsets.US_ASCII);
      Memory.put(buffer.address(), text, 0, text.length);
      List<Client> listeners = new ArrayList<>();
      for (int i = 0; i < LISTENERS; i++) {
        Client client = new Client(i + 1, null, new ReplyWriter(pool, new DroppedReplies()), 0);
        listeners.add(client);
        pubSub.subscribe(client, Kind.CHANNEL, buffer.address(), 9);
        pubSub.subscribe(client, Kind.PATTERN, buffer.address() + 9, 8);
      }
      publish(pubSub, clients, listeners, buffer.address());
      ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
      long before = threads.getCurrentThreadAllocatedBytes();
      publish(pubSub, clients, listeners, buffer.address());
      System.out.println("measured " + (threads.getCurrentThreadAllocatedBytes() - before));
      listeners.forEach(pubSub::forget);
    }
    pool.close();
  }

  private static void publish(PubSub pubSub, Clients clients, List<Client> listeners, long buffer) {
    for (int i = 0; i < MESSAGES; i++) {
      long receivers = pubSub.publish(buffer, 9, buffer + 17, 9);
      if (receivers != 2L * LISTENERS) {
        throw new IllegalStateException("reached " + receivers);
      }
      for (int j = 0; j < listeners.size(); j++) {
        listeners.get(j).reply().truncate(0);
        listeners.get(j).outputPending(false);
      }
      clients.withOutput().clear();
    }
  }
}
