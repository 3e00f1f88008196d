package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.TransportChoice;
import java.io.IOException;
import java.util.List;

/**
 * Runs {@link FakeExecutor} in a separate process, for tests with resource limits and for
 * benchmarking the network layer: {@code FakeServerMain TRANSPORT PORT THREADS}. Prints its port
 * and exits when stdin closes.
 */
final class FakeServerMain {
  private FakeServerMain() {}

  public static void main(String[] arguments) throws IOException {
    NetworkOptions options =
        NetworkOptions.on(
                List.of("127.0.0.1"),
                Integer.parseInt(arguments[1]),
                Integer.parseInt(arguments[2]))
            .with(TransportChoice.valueOf(arguments[0]));
    try (FakeExecutor server = new FakeExecutor(options, 1024, false)) {
      System.out.println(server.server.port());
      while (System.in.read() >= 0) {
        // Wait for the end of the input.
      }
    }
  }
}
