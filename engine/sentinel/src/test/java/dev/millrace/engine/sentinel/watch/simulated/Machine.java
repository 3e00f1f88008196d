package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.simulation.SimulatedProcess;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.Set;

/** A simulated process with a network address. */
abstract class Machine extends SimulatedProcess {
  final Network network;
  final int port;

  /** The current IP address, assigned by the network. */
  String address = "";

  final Set<Socket> sockets = new LinkedHashSet<>();

  Machine(Network network, String name, int port) {
    super(network, name);
    this.network = network;
    this.port = port;
    network.add(this);
  }

  /** Accepts an incoming connection. */
  Socket.Handler accept(Socket socket) {
    throw new IllegalStateException(name + " listens nowhere");
  }

  /** Closes all sockets, which notifies the peers. */
  @Override
  protected final void onKill() {
    for (Socket socket : new ArrayList<>(sockets)) {
      socket.close();
    }
  }
}
