package dev.millrace.bench.commands;

import dev.millrace.bench.comparison.Resources;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The clients of one workload on one server.
 *
 * @param resources closed when the workload ends
 */
record Clients(int port, Resources resources) {
  Wire connect() throws IOException {
    return resources.add(new Wire(port));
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
