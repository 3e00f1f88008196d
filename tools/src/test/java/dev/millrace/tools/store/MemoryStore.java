package dev.millrace.tools.store;

import dev.millrace.tools.store.StoreException.Kind;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;

/** An object store in memory. As in S3, an object's version is a hash of its content. */
public final class MemoryStore implements ObjectStore {
  /** The kinds of calls. */
  public enum Call {
    GET,
    PUT,
    LIST,
    DELETE
  }

  /**
   * A callback that runs before or after each store operation. It runs outside the store's lock, so
   * it may throw, block or use the store.
   */
  public interface Hook {
    /** Does nothing. */
    Hook NONE = (_, _) -> {};

    /** Called with the object name, or with the prefix for a listing. */
    void on(Call call, String name) throws StoreException;
  }

  private interface Action<T> {
    T run() throws StoreException;
  }

  private record Stored(Content content, Instant modified) {}

  private final NavigableMap<String, Stored> objects;
  private final InstantSource clock;
  private volatile Hook before = Hook.NONE;
  private volatile Hook after = Hook.NONE;
  private volatile boolean honorsConditions = true;

  /** Creates an empty store that uses the system clock. */
  public MemoryStore() {
    this(InstantSource.system());
  }

  /** Creates an empty store that uses the given clock. */
  public MemoryStore(InstantSource clock) {
    this(new TreeMap<>(), clock);
  }

  private MemoryStore(NavigableMap<String, Stored> objects, InstantSource clock) {
    this.objects = objects;
    this.clock = clock;
  }

  /** Returns another client that shares this store's objects but has its own hooks. */
  public MemoryStore client() {
    return new MemoryStore(objects, clock);
  }

  /** Returns an independent copy of the current objects. */
  public MemoryStore snapshot() {
    synchronized (objects) {
      return new MemoryStore(new TreeMap<>(objects), clock);
    }
  }

  /** Sets the hook that runs before each call. If the hook throws, the call has no effect. */
  public MemoryStore before(Hook hook) {
    before = hook;
    return this;
  }

  /**
   * Sets the hook that runs after each successful call. Throwing from the hook simulates a lost
   * reply.
   */
  public MemoryStore after(Hook hook) {
    after = hook;
    return this;
  }

  /** Makes every write unconditional, as some stores do. */
  public MemoryStore ignoringConditions() {
    honorsConditions = false;
    return this;
  }

  /** Creates an UNAVAILABLE exception for a hook to throw. */
  public static StoreException unavailable(String name) {
    return new StoreException(Kind.UNAVAILABLE, name + ": injected failure");
  }

  @Override
  public Content get(String name) throws StoreException {
    return get(name, 0, OBJECT_BYTES_MAX);
  }

  @Override
  public Content get(String name, long position, int length) throws StoreException {
    return call(
        Call.GET,
        name,
        () -> {
          Stored stored = objects.get(name);
          if (stored == null) {
            throw new StoreException(Kind.MISSING, addressOf(name) + " does not exist");
          }
          byte[] bytes = stored.content().bytes();
          int start = (int) Math.min(position, bytes.length);
          int end = (int) Math.min(position + length, bytes.length);
          return new Content(Arrays.copyOfRange(bytes, start, end), stored.content().version());
        });
  }

  @Override
  public String put(String name, byte[] bytes, Condition condition) throws StoreException {
    Content content =
        new Content(bytes.clone(), '"' + UUID.nameUUIDFromBytes(bytes).toString() + '"');
    return call(
        Call.PUT,
        name,
        () -> {
          Stored old = objects.get(name);
          boolean holds =
              switch (condition) {
                case Condition.None _ -> true;
                case Condition.Absent _ -> old == null;
                case Condition.Version(String version) ->
                    old != null && old.content().version().equals(version);
              };
          if (!holds && honorsConditions) {
            throw new StoreException(
                Kind.CONDITION_FAILED, addressOf(name) + " was changed by another writer");
          }
          objects.put(name, new Stored(content, clock.instant()));
          return content.version();
        });
  }

  @Override
  public List<Entry> list(String prefix) throws StoreException {
    return call(
        Call.LIST,
        prefix,
        () ->
            objects.tailMap(prefix).entrySet().stream()
                .takeWhile(object -> object.getKey().startsWith(prefix))
                .map(object ->
                    new Entry(
                        object.getKey(),
                        object.getValue().content().bytes().length,
                        object.getValue().modified(),
                        false))
                .toList());
  }

  @Override
  public void delete(String name) throws StoreException {
    call(Call.DELETE, name, () -> objects.remove(name) != null);
  }

  @Override
  public String addressOf(String name) {
    return "s3://memory/" + name;
  }

  @Override
  public void close() {}

  private <T> T call(Call call, String name, Action<T> action) throws StoreException {
    before.on(call, name);
    T result;
    synchronized (objects) {
      result = action.run();
    }
    after.on(call, name);
    return result;
  }
}
