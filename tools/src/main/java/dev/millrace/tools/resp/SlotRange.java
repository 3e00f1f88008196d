package dev.millrace.tools.resp;

import dev.millrace.engine.memory.SlotHashing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The hash slots from {@code first} to {@code last}, both included, and their master. */
public record SlotRange(int first, int last, Address master) {
  /** Asks a server for the slots of its cluster. A standalone server has them all. */
  public static List<SlotRange> allOf(RespConnection server, Address address) throws IOException {
    if (!server.info("cluster").text("cluster_enabled").equals("1")) {
      return List.of(whole(address));
    }
    List<SlotRange> ranges = new ArrayList<>();
    for (Object each : server.list("CLUSTER", "SLOTS")) {
      List<?> range = (List<?>) each;
      List<?> master = (List<?>) range.get(2);
      ranges.add(
          new SlotRange(
              ((Long) range.get(0)).intValue(),
              ((Long) range.get(1)).intValue(),
              address.peer(master.get(0) + ":" + master.get(1))));
    }
    if (ranges.isEmpty()) {
      throw new IOException("the cluster of " + address + " has no slots assigned");
    }
    return List.copyOf(ranges);
  }

  /** All slots on one server. */
  public static SlotRange whole(Address server) {
    return new SlotRange(0, SlotHashing.SLOTS - 1, server);
  }
}
