package dev.millrace.engine.sentinel;

import dev.millrace.engine.config.HostNames;
import dev.millrace.engine.net.Machine;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A DNS cache that resolves host names on background threads.
 *
 * <p>Owned by: the Sentinel's thread.
 */
final class Hosts {
  private static final int CACHED_MAX = 10_000;

  private final Map<String, String> cache = new HashMap<>();

  private final Machine machine;
  private @Nullable Executor sentinel;

  Hosts(Machine machine) {
    this.machine = machine;
  }

  /**
   * Switches from blocking to asynchronous lookups.
   *
   * @param executor runs tasks on the Sentinel's thread
   */
  void attach(Executor executor) {
    this.sentinel = executor;
  }

  /**
   * Returns a host's IP address from the cache. On a miss, starts a background lookup and returns
   * an empty string. During startup, before {@link #attach}, a miss blocks and returns the lookup's
   * result.
   */
  String addressOf(String host) {
    if (HostNames.isIpAddress(host)) {
      return host;
    }
    if (!cache.containsKey(host)) {
      lookUp(host, found -> {});
    }
    return cache.getOrDefault(host, "");
  }

  /** Resolves a name, bypassing the cache. */
  void lookUp(String host, Consumer<String> then) {
    Executor executor = sentinel;
    if (HostNames.isIpAddress(host)) {
      then.accept(host);
    } else if (executor == null) {
      found(host, find(host), then);
    } else {
      machine
          .environment()
          .newVirtualThread(
              "looks up " + host,
              () -> {
                String address = find(host);
                executor.execute(() -> found(host, address, then));
              })
          .start();
    }
  }

  private void found(String host, String address, Consumer<String> then) {
    if (cache.size() >= CACHED_MAX) {
      cache.clear();
    }
    cache.put(host, address);
    then.accept(address);
  }

  private String find(String host) {
    try {
      return host.isEmpty() ? "" : machine.network().resolve(host).getHostAddress();
    } catch (UnknownHostException e) {
      return "";
    }
  }
}
