package dev.millrace.bench.commands;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.TlsServers;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The clients of one workload on one server.
 *
 * @param isPeer whether the server runs the baselines of what only Millrace has
 * @param resources closed when the workload ends
 */
record Clients(RunningServer server, boolean isPeer, Kind kind, Resources resources) {
  int port() {
    return server.plainPort();
  }

  Wire connect() throws IOException {
    Wire wire =
        resources.add(
            kind == Kind.TLS
                ? new Wire(TlsServers.sockets(server.process().contender()), server.port(true))
                : new Wire(port()));
    if (kind == Kind.RESP3) {
      wire.exchange(Batch.of("HELLO 3"));
    }
    return wire;
  }

  List<Wire> connect(int count) throws IOException {
    List<Wire> wires = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      wires.add(connect());
    }
    return wires;
  }

  void onClose(Closeable action) {
    resources.add(action);
  }
}
