package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.net.transport.TransportChoice;
import dev.millrace.engine.testing.Program;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.lang.management.ManagementFactory;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests at which addresses a client can reach a server that binds IPv6 addresses. Each case runs in
 * its own network namespace, so that {@code ::1} is available even if the host lacks it.
 */
@Tag("long")
@Tag("server")
@Timeout(180)
class Ipv6ListenersTest {
  private static final String RESULT = "reachable.properties";
  private static final String BLOCKING = "blocking channels";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1 ::, 127.0.0.1 ::1",
    ":: 127.0.0.2, 127.0.0.2 ::1",
    "127.0.0.1 -::*, 127.0.0.1 ::1",
    "127.0.0.1 ::0, 127.0.0.1 ::1",
    "* -::*, 127.0.0.1 127.0.0.2 ::1",
    "* -127.0.0.1, 127.0.0.1 127.0.0.2",
    "* ::1, 127.0.0.1 127.0.0.2 ::1",
    "::, ::1"
  })
  void theIpv6WildcardShouldAcceptIpv4OnlyBesideTheIpv4Wildcard(String bind, String hosts)
      throws IOException {
    Properties reachable = probe(bind);
    for (TransportChoice transport : TransportChoice.values()) {
      assertThat(reachable).containsEntry(transport.text(), hosts);
    }
    assertThat(reachable).containsEntry(BLOCKING, hosts);
  }

  private Properties probe(String bind) throws IOException {
    List<String> command = new ArrayList<>(List.of("unshare", "--map-root-user", "--net"));
    command.addAll(List.of("sh", "-c", "PATH=$PATH:/sbin ip link set lo up && exec \"$@\"", "sh"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(flag -> !flag.startsWith("-javaagent") && !flag.startsWith("-agentlib"))
        .forEach(command::add);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Probe.class.getName()));
    command.addAll(List.of(bind.split(" ")));
    Program.run(directory, command.toArray(String[]::new)).outputOfSuccess();

    Properties reachable = new Properties();
    try (Reader in = Files.newBufferedReader(directory.resolve(RESULT))) {
      reachable.load(in);
    }
    return reachable;
  }

  /** Binds the given addresses with each transport and records which addresses are reachable. */
  static final class Probe {
    private Probe() {}

    static void main(String[] arguments) throws IOException {
      List<String> bind = List.of(arguments);
      Properties reachable = new Properties();
      for (TransportChoice transport : TransportChoice.values()) {
        NetworkOptions options = NetworkOptions.on(bind, 0, 1).with(transport);
        try (FakeExecutor server = new FakeExecutor(options, 16, false)) {
          reachable.setProperty(transport.text(), reachable(server.server.port()));
        }
      }
      reachable.setProperty(BLOCKING, reachableByBlockingChannels(bind));
      try (Writer out = Files.newBufferedWriter(Path.of(RESULT))) {
        reachable.store(out, null);
      }
    }

    private static String reachableByBlockingChannels(List<String> bind) throws IOException {
      List<ServerSocketChannel> channels = new ArrayList<>();
      int port = 0;
      try {
        for (BindName name : BindName.of(bind)) {
          if (!name.maySkip()) {
            channels.add(name.listen(port));
            port = channels.getLast().socket().getLocalPort();
          }
        }
        return reachable(port);
      } finally {
        for (ServerSocketChannel channel : channels) {
          channel.close();
        }
      }
    }

    private static String reachable(int port) throws IOException {
      List<String> hosts = new ArrayList<>();
      for (String host : List.of("127.0.0.1", "127.0.0.2", "::1")) {
        try (Socket _ = new Socket(InetAddress.ofLiteral(host), port)) {
          hosts.add(host);
        } catch (ConnectException refused) {
          // Nothing is listening on this address.
        }
      }
      return String.join(" ", hosts);
    }
  }
}
