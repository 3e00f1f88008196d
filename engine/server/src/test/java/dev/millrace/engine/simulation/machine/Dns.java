package dev.millrace.engine.simulation.machine;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;

/** The simulated name server. A record does not follow its host to a new address by itself. */
public final class Dns {
  private final Map<String, String> addresses = new HashMap<>();
  private boolean isFailing;

  Dns() {}

  /** Points the host's name at its present address. */
  public void register(Host host) {
    addresses.put(host.name(), host.address());
  }

  public void fail() {
    isFailing = true;
  }

  public void repair() {
    isFailing = false;
  }

  InetAddress resolve(String host) throws UnknownHostException {
    String address = isFailing ? host : addresses.getOrDefault(host, host);
    if (!address.matches("[\\d.]+")) {
      throw new UnknownHostException(host);
    }
    return InetAddress.ofLiteral(address);
  }
}
