package dev.millrace.tools.bucket;

import dev.millrace.tools.store.ObjectStore;
import dev.millrace.tools.store.ObjectStore.Condition;
import dev.millrace.tools.store.ObjectStore.Content;
import dev.millrace.tools.store.StoreException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A view of the objects that belong to one backup, or to one shard of it. Object names are relative
 * to the prefix. Thread-safe.
 *
 * @param prefix a shard's name followed by a slash, or empty for the whole backup
 * @param conditional whether {@link #replace} uses conditional writes; false with {@code
 *     --single-writer}
 */
public record Bucket(ObjectStore store, String prefix, Transfers transfers, boolean conditional) {
  /** Creates a view of a whole store, which must support conditional writes. */
  public Bucket(ObjectStore store, Transfers transfers) {
    this(store, "", transfers, true);
  }

  /** Returns a view of one cluster shard's objects, or this bucket if the shard name is empty. */
  public Bucket resolve(String shard) {
    return shard.isEmpty() ? this : new Bucket(store, prefix + shard + "/", transfers, conditional);
  }

  /** The full address of an object, for messages. */
  public String addressOf(String name) {
    return store.addressOf(prefix + name);
  }

  /** Reads an object; null if it does not exist. */
  public @Nullable Content find(String name) throws StoreException {
    try {
      return store.get(prefix + name);
    } catch (StoreException e) {
      if (e.kind() == StoreException.Kind.MISSING) {
        return null;
      }
      throw e;
    }
  }

  /**
   * Writes an object only if it still has the expected version.
   *
   * @param version the expected version; null if the object must not exist
   * @return the new version; null if the condition failed
   */
  public @Nullable String replace(String name, @Nullable String version, byte[] bytes)
      throws StoreException {
    try {
      Condition expected = version == null ? Condition.ABSENT : new Condition.Version(version);
      return store.put(prefix + name, bytes, conditional ? expected : Condition.NONE);
    } catch (StoreException e) {
      if (e.kind() == StoreException.Kind.CONDITION_FAILED) {
        return null;
      }
      throw e;
    }
  }

  /** Lists all objects, by name. */
  Map<String, ObjectStore.Entry> list() throws StoreException {
    Map<String, ObjectStore.Entry> entries = new HashMap<>();
    for (ObjectStore.Entry entry : store.list(prefix)) {
      entries.put(entry.name().substring(prefix.length()), entry);
    }
    return entries;
  }

  @Override
  public String toString() {
    return addressOf("").replaceAll("/$", "");
  }
}
