package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.memory.RealParser;
import dev.millrace.engine.memory.RealText;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;

/**
 * The compact encoding of sorted sets: a listpack of member/score pairs, ordered by score and then
 * by member. As in Redis, an integral score is stored as an integer, and any other score as text
 * that round-trips to the same double.
 *
 * <p>Owned by: executor thread.
 */
final class ScoredPack {
  /**
   * The largest score that Redis stores as an integer: 2^62, which is Long.MAX_VALUE / 2 rounded to
   * a double.
   */
  private static final double INTEGER_SCORE_MAX = 0x1p62;

  private final SlabAllocator memory;
  private final RealParser parser = new RealParser();
  private final Element element = new Element();

  ScoredPack(SlabAllocator memory) {
    this.memory = memory;
  }

  static int size(long lp) {
    return Listpack.count(lp) >>> 1;
  }

  /** Position of a member, or 0. */
  static int find(long lp, long address, int length) {
    return Listpack.find(lp, Listpack.first(lp), address, length, 1);
  }

  /** Position of the member with the given rank. */
  static int at(long lp, long rank) {
    return Listpack.seek(lp, 2 * rank);
  }

  /** Position of the next member, or 0. */
  static int next(long lp, int pos) {
    return Listpack.next(lp, Listpack.next(lp, pos));
  }

  static long rank(long lp, int pos) {
    long rank = 0;
    for (int at = Listpack.first(lp); at != pos; at = next(lp, at)) {
      rank++;
    }
    return rank;
  }

  /** The score of the member at a position. */
  double score(long lp, int pos) {
    Listpack.read(lp, Listpack.next(lp, pos), element);
    if (element.isInteger()) {
      return element.integer();
    }
    parser.parse(element.address(), element.length());
    return parser.value();
  }

  /** Counts the members with a lower score. If {@code after} is true, equal scores count too. */
  long countBelow(long lp, double score, boolean after) {
    // Parsing a score costs far more than stepping over it. To parse few scores, use an exponential
    // search followed by a binary search.
    int low = 0;
    int high = size(lp);
    int lowPos = Listpack.first(lp);
    while (low < high) {
      int middle = Math.min(2 * low, (low + high) >>> 1);
      int pos = lowPos;
      for (int rank = low; rank < middle; rank++) {
        pos = next(lp, pos);
      }
      double other = score(lp, pos);
      if (after ? other > score : other >= score) {
        high = middle;
      } else {
        low = middle + 1;
        lowPos = next(lp, pos);
      }
    }
    return low;
  }

  /**
   * Counts the members before a lexicographic bound. The first {@code from} members are already
   * known to precede the bound.
   */
  long countBefore(long lp, MemberPlace bound, long from) {
    long rank = from;
    for (int pos = at(lp, from); pos != 0; pos = next(lp, pos)) {
      Listpack.read(lp, pos, element);
      if (bound.compareTo(element) <= 0) {
        return rank;
      }
      rank++;
    }
    return rank;
  }

  /** Returns the encoded size in bytes of a member/score pair. */
  int pairBytes(double score, long address, int length) {
    return pairBytes(score, isIntegral(score), address, length);
  }

  /**
   * Returns the encoded size in bytes of a member/score pair. If {@code asNumber} is true, the
   * score is encoded as an integer instead of text, which turns -0 into 0.
   */
  int pairBytes(double score, boolean asNumber, long address, int length) {
    int memberBytes = Listpack.encodedBytes(address, length);
    if (asNumber) {
      return memberBytes + Listpack.encodedBytes((long) score);
    }
    long text = memory.allocate(RealText.MAX_LENGTH);
    int scoreBytes = Listpack.encodedBytes(text, RealText.write(score, text));
    memory.free(text);
    return memberBytes + scoreBytes;
  }

  /** Inserts a new member in sort order. The caller must have reserved the space. */
  void insert(long lp, double score, long address, int length) {
    insertAt(lp, position(lp, score, address, length), score, address, length);
  }

  /**
   * Inserts a member and its score before {@code pos}, which may be the end. The caller must have
   * reserved the space.
   */
  void insertAt(long lp, int pos, double score, long address, int length) {
    insertAt(lp, pos, score, isIntegral(score), address, length);
  }

  /**
   * Inserts a member and its score, like the other {@link #insertAt}.
   *
   * @param asNumber whether to store the score as an integer instead of text; -0 then becomes 0
   */
  void insertAt(long lp, int pos, double score, boolean asNumber, long address, int length) {
    Listpack.insert(lp, pos, address, length);
    int at = pos + Listpack.elementBytes(lp, pos);
    if (asNumber) {
      Listpack.insert(lp, at, (long) score);
      return;
    }
    long text = memory.allocate(RealText.MAX_LENGTH);
    Listpack.insert(lp, at, text, RealText.write(score, text));
    memory.free(text);
  }

  private int position(long lp, double score, long address, int length) {
    for (int pos = Listpack.first(lp); pos != 0; pos = next(lp, pos)) {
      double other = score(lp, pos);
      if (other > score) {
        return pos;
      }
      if (other == score) {
        Listpack.read(lp, pos, element);
        if (MemberPlace.compare(element, address, length) > 0) {
          return pos;
        }
      }
    }
    return Listpack.end(lp);
  }

  static boolean isIntegral(double score) {
    return Math.abs(score) <= INTEGER_SCORE_MAX && score == (long) score;
  }

  /** Removes a range of consecutive members. */
  static void remove(long lp, long firstRank, long members) {
    Listpack.remove(lp, at(lp, firstRank), (int) (2 * members));
  }

  /** Whether the listpack consists of member/score pairs with no duplicate members. */
  boolean hasValidPairs(long lp) {
    if ((Listpack.count(lp) & 1) != 0) {
      return false;
    }
    for (int pos = Listpack.first(lp); pos != 0; pos = next(lp, pos)) {
      Listpack.read(lp, pos, element);
      int following = next(lp, pos);
      int duplicate =
          element.isInteger()
              ? Listpack.findInteger(lp, following, element.integer(), 1)
              : Listpack.find(lp, following, element.address(), element.length(), 1);
      if (duplicate != 0) {
        return false;
      }
    }
    return true;
  }
}
