package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.simulation.SimulatedNetwork;
import dev.millrace.engine.simulation.Story;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The simulated network between machines, including IP addresses and DNS. */
final class Network extends SimulatedNetwork {
  final Mistake injectedBug;
  private final List<Machine> machines = new ArrayList<>();
  private final Map<String, Machine> byAddress = new HashMap<>();
  private final Map<String, Machine> originalOwners = new HashMap<>();
  private int addressesGiven;
  private boolean dnsFails;

  Network(SplittableRandom random, Mistake injectedBug) {
    super(random, new Story(Integer.getInteger("sentinel.story", 120)));
    this.injectedBug = injectedBug;
  }

  void add(Machine machine) {
    machines.add(machine);
    assignAddress(machine);
  }

  /** Assigns a previously unused address to a machine, and updates its DNS name. */
  void assignAddress(Machine machine) {
    byAddress.values().remove(machine);
    String address = "10.0.0." + ++addressesGiven;
    byAddress.put(address, machine);
    originalOwners.put(address, machine);
    machine.address = address;
  }

  /**
   * Gives {@code machine} the IP address of {@code from}. DNS is not updated, so a client that
   * connects to {@code from} by host name now reaches {@code machine}.
   *
   * @param machine the new owner of the address
   * @param from the previous owner
   */
  void takeAddress(Machine machine, Machine from) {
    byAddress.values().remove(machine);
    byAddress.put(from.address, machine);
    machine.address = from.address;
  }

  List<Machine> machines() {
    return machines;
  }

  @Nullable Machine at(String address) {
    return byAddress.get(address);
  }

  /**
   * Looks up a machine by host name or IP address. For an IP address, returns the machine that had
   * the address first, even if another machine has it now.
   */
  @Nullable Machine originalOwner(String host) {
    for (Machine machine : machines) {
      if (machine.name.equals(host)) {
        return machine;
      }
    }
    return originalOwners.get(host);
  }

  /** Resolves a host name or IP literal; returns an empty string on failure. */
  String resolve(String host) {
    if (dnsFails && !host.startsWith("10.")) {
      return "";
    }
    for (Machine machine : machines) {
      if (machine.name.equals(host)) {
        return machine.address;
      }
    }
    return host.startsWith("10.") ? host : "";
  }

  /** Sets whether DNS lookups fail. */
  void failDns(boolean fail) {
    dnsFails = fail;
  }
}
