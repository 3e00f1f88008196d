package dev.millrace.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.tools.store.ObjectStore.Condition;
import dev.millrace.tools.store.StoreException.Kind;
import java.util.UUID;

/**
 * Checks that an object store enforces conditional writes, which are needed to fence old writers.
 * Some stores accept the headers but ignore them. The check also exercises every permission that a
 * writer needs.
 */
public final class ConditionProbe {
  private ConditionProbe() {}

  /**
   * Writes, reads, lists and deletes a test object named {@code probe-…}. Throws unless the store
   * behaves as S3 does. If the store rejects quoted ETags in {@code If-Match}, this switches the
   * client to unquoted ones.
   */
  public static void require(ObjectStore store) throws StoreException {
    String name = "probe-" + UUID.randomUUID();
    String defect = defectOf(store, name);
    store.delete(name);
    if (!defect.isEmpty()) {
      throw new StoreException(
          Kind.PERMANENT,
          store.addressOf("")
              + ": the store "
              + defect
              + ", so two writers could corrupt the backup. Add --single-writer only if no second writer can ever run");
    }
  }

  private static String defectOf(ObjectStore store, String name) throws StoreException {
    if (!writes(store, name, "first", Condition.ABSENT)) {
      return "rejects If-None-Match for a new object";
    }
    if (writes(store, name, "second", Condition.ABSENT)) {
      return "ignores If-None-Match";
    }
    Condition first = new Condition.Version(store.get(name).version());
    if (!writes(store, name, "third", first)
        && !(store.unquoteVersions() && writes(store, name, "third", first))) {
      return "rejects If-Match with the current ETag";
    }
    if (writes(store, name, "fourth", first)) {
      return "ignores If-Match";
    }
    return store.list(name).isEmpty() ? "does not list an object that was just written" : "";
  }

  private static boolean writes(ObjectStore store, String name, String text, Condition condition)
      throws StoreException {
    try {
      store.put(name, text.getBytes(UTF_8), condition);
      return true;
    } catch (StoreException failure) {
      if (failure.kind() == Kind.CONDITION_FAILED) {
        return false;
      }
      throw failure;
    }
  }
}
