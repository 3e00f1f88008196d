package dev.millrace.engine.command.once;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import org.jspecify.annotations.Nullable;

/**
 * Provides a hash tag for every cluster slot, to place an internal key in the same slot as a
 * client's key. The table is computed on first use, which takes a few milliseconds.
 *
 * <p>Owned by: executor thread.
 */
final class SlotTags {
  private @Nullable String[] tags = {};

  /** Returns a hash tag that maps to this slot. */
  String of(int slot) {
    if (tags.length == 0) {
      tags = computeTags();
    }
    return String.valueOf(tags[slot]);
  }

  private static @Nullable String[] computeTags() {
    @Nullable String[] all = new @Nullable String[SlotHashing.SLOTS];
    int found = 0;
    try (Region text = new Region(Long.BYTES)) {
      for (int i = 0; found < all.length; i++) {
        String tag = Integer.toString(i, Character.MAX_RADIX);
        for (int at = 0; at < tag.length(); at++) {
          Memory.putByte(text.address() + at, (byte) tag.charAt(at));
        }
        int slot = SlotHashing.slot(text.address(), tag.length());
        if (all[slot] == null) {
          all[slot] = tag;
          found++;
        }
      }
    }
    return all;
  }
}
