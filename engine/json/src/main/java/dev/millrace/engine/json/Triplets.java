package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.json.document.Order;
import dev.millrace.engine.json.path.SavedMatches;
import dev.millrace.engine.json.text.Rows;

/**
 * Stores what each JSON.MSET path matched before the command changed anything. A key-path-value
 * triplet is identified by the index of its key argument.
 *
 * <p>Owned by: executor thread.
 */
final class Triplets implements AutoCloseable {
  private static final int HANDLE = 0;
  private static final int ADDS = 1;

  private final SavedMatches saved;
  private final Order keys = new Order();
  private final Rows rows = new Rows(2);

  Triplets(SavedMatches saved) {
    this.saved = saved;
  }

  void begin(Call call) {
    rows.fill(call.argc() / 3);
    for (int key = 1; key < call.argc(); key += 3) {
      keys.add(Long.hashCode(call.keyHash(key)), key);
    }
    keys.sort();
  }

  /**
   * Saves the path matches of one JSON.MSET triplet, in case an earlier triplet changes the same
   * document. Does nothing if no earlier triplet has the same key hash.
   *
   * @param adds whether the match is an object that gets a new member
   */
  void save(Call call, int key, boolean adds) {
    if (keys.index(keys.rankOf(Long.hashCode(call.keyHash(key)))) < key) {
      rows.set(key / 3, HANDLE, saved.save());
      rows.set(key / 3, ADDS, adds ? 1 : 0);
    }
  }

  boolean isSaved(int key) {
    return rows.get(key / 3, HANDLE) >= 0;
  }

  boolean adds(int key) {
    return rows.get(key / 3, ADDS) == 1;
  }

  void restore(int key) {
    saved.restore(rows.get(key / 3, HANDLE));
  }

  void clear() {
    saved.clear();
    keys.clear();
    rows.clear();
  }

  @Override
  public void close() {
    saved.close();
    keys.close();
    rows.close();
  }
}
