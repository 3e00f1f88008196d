package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Staging;

/**
 * Decompresses an untrusted LZF string between off-heap buffers. Every read and write is checked.
 *
 * <p>Most runs are too short to justify calling {@link Memory#copy}, so they are copied in 8-byte
 * words. Such a copy may go past the end of the run if both buffers have room.
 *
 * <pre>
 * 000nnnnn                    n + 1 literal bytes follow
 * lllooooo oooooooo           copy l + 2 bytes from o + 1 bytes back   (l is 1..6)
 * 111ooooo llllllll oooooooo  copy l + 9 bytes from o + 1 bytes back
 * </pre>
 */
final class LzfDecoder {
  /** The maximum expansion ratio: 3 input bytes can produce 264. */
  static final int EXPANSION_MAX = 88;

  private static final int LITERAL_MAX = 32;
  private static final int WORD = Long.BYTES;

  private LzfDecoder() {}

  /**
   * Decompresses {@code sourceBytes} bytes into exactly {@code targetBytes}. A source that is
   * {@link Staging staged} is freed on the way.
   *
   * @return false if the input is corrupt; the target's content is then undefined
   */
  static boolean expand(long source, long sourceBytes, long target, long targetBytes) {
    long in = source;
    long inEnd = source + sourceBytes;
    long out = target;
    long outEnd = target + targetBytes;
    long kept = source;
    while (in < inEnd) {
      kept = Staging.discardIfStaged(kept, in);
      long stepEnd = Math.min(inEnd, in + Staging.STEP_BYTES);
      while (in < stepEnd) {
        int control = Memory.getByte(in++) & 0xff;
        if (control < LITERAL_MAX) {
          int run = control + 1;
          if (run > inEnd - in || run > outEnd - out) {
            return false;
          }
          if (inEnd - in >= LITERAL_MAX && outEnd - out >= LITERAL_MAX) {
            copyTwoWords(in, out);
            copyTwoWords(in + 2 * WORD, out + 2 * WORD);
          } else {
            Memory.copy(in, out, run);
          }
          in += run;
          out += run;
          continue;
        }
        int length = control >>> 5;
        if (inEnd - in < (length == 7 ? 2 : 1)) {
          return false;
        }
        if (length == 7) {
          length += Memory.getByte(in++) & 0xff;
        }
        length += 2;
        int distance = ((control & 0x1f) << 8 | (Memory.getByte(in++) & 0xff)) + 1;
        if (distance > out - target || length > outEnd - out) {
          return false;
        }
        if (distance >= WORD && outEnd - out >= length + 2 * WORD) {
          int copied = 0;
          do {
            copyTwoWords(out + copied - distance, out + copied);
            copied += 2 * WORD;
          } while (copied < length);
        } else {
          copyBack(out, distance, length);
        }
        out += length;
      }
    }
    return out == outEnd;
  }

  /**
   * Copies 16 bytes as two 8-byte words. The ranges may overlap if the target starts at least 8
   * bytes after the source, because the first word is written before the second is read.
   */
  private static void copyTwoWords(long from, long to) {
    Memory.putLong(to, Memory.getLong(from));
    Memory.putLong(to + WORD, Memory.getLong(from + WORD));
  }

  /** Copies a back reference of exactly {@code length} bytes, repeating the pattern on overlap. */
  private static void copyBack(long out, long distance, int length) {
    long from = out - distance;
    long end = out + length;
    // Each copy doubles the repeated pattern, so the next copy can be twice as long.
    for (long to = out; to < end; to += to - from) {
      Memory.copy(from, to, Math.min(to - from, end - to));
    }
  }
}
