package dev.millrace.engine.simulation.failover;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.replication.role.Role;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A master or a replica. It looks at the server's keys whenever they may have changed, and checks
 * them against those that the master had after the same write.
 */
public final class Member {
  private static final int EXEC_BYTES = "*1\r\n$4\r\nEXEC\r\n".length();

  public final Service service;
  private final World world;
  private final Map<String, Version> versions;
  private final Set<Version> written = new HashSet<>();
  private Version version;
  private boolean isMaster;
  private String linkedTo = "";
  private boolean mayHaveEvicted;
  private Runnable onPromotion = () -> {};

  /** The state of a server, of which something changes whenever its dataset does. */
  private record Position(long offset, long replacements, boolean isMaster) {}

  private @Nullable Position inspected;

  Member(World world, Service service, Map<String, Version> versions) {
    this.world = world;
    this.service = service;
    this.versions = versions;
    version = named("");
    service.host.beforeStart(server -> watch(new Insight(server)));
    service.onEnd(() -> {
      inspected = null;
      linkedTo = "";
      isMaster = false;
    });
  }

  public String address() {
    return service.host.address();
  }

  /** Sets the action to run when the running server changes from a replica to a master. */
  public void onPromotion(Runnable action) {
    onPromotion = action;
  }

  Version version() {
    return version;
  }

  boolean isMaster() {
    return isMaster;
  }

  public boolean isLinkedTo(Member master) {
    return linkedTo.equals(master.address());
  }

  void allowEviction() {
    mayHaveEvicted = true;
  }

  private void watch(Insight server) {
    ReplicationStream stream = server.storage().store().stream();
    server.afterEffect((_, _, bytes) -> {
      if (bytes == EXEC_BYTES && !stream.isFollowing()) {
        recordWrite(keysOf(server));
      }
    });
    server.afterRound(() -> {
      Role role = service.node().context().orElseThrow().role();
      linkedTo = role.isLinkUp() ? role.master().host() : "";
      isMaster = !role.master().isSet();
      Position position = new Position(stream.offset(), stream.restarts(), isMaster);
      if (!position.equals(inspected) && !server.core().loading().isInProgress()) {
        inspect(keysOf(server));
        if (isMaster && inspected != null && !inspected.isMaster) {
          onPromotion.run();
        }
        inspected = position;
      }
    });
  }

  private void recordWrite(Map<String, String> keys) {
    String name = keys.getOrDefault(Writer.VERSION, "");
    if (!versions.containsKey(name)) {
      Version parent = named(keys.getOrDefault(Writer.PARENT, ""));
      versions.put(name, new Version(name, parent, world.nanos(), keys));
      written.add(named(name));
    }
  }

  private void inspect(Map<String, String> keys) {
    version = named(keys.getOrDefault(Writer.VERSION, ""));
    if (!mayHaveEvicted || (isMaster && written.contains(version))) {
      InvariantViolation.unless(
          version.datasets.contains(keys),
          "%s has other keys than the master had after %s: %s instead of %s",
          this,
          version,
          keys,
          version.datasets);
    } else if (isMaster) {
      version.datasets.add(keys);
    }
  }

  private Version named(String name) {
    return Objects.requireNonNull(versions.get(name), () -> "no master has made write " + name);
  }

  private static Map<String, String> keysOf(Insight server) {
    Map<String, String> keys = new TreeMap<>();
    Database database = server.core().dataset().keyspace.database(0);
    long cursor = 0;
    do {
      cursor =
          database
              .iteration()
              .scan(cursor, entry -> keys.put(text(Entry.key(entry)), text(Entry.string(entry))));
    } while (cursor != 0);
    return keys;
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  @Override
  public String toString() {
    return service.toString();
  }
}
