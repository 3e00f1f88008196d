package dev.millrace.engine.startup;

import java.util.function.Supplier;

/**
 * Chooses between the AOF and the dump at a start. An AOF that is in use never loses to a dump,
 * unless the configuration turns it off. Where the files cannot tell, the operator has to.
 *
 * <p>A pure function; {@link FoundAof} gathers the facts from the contents of the files, because a
 * copy changes their times.
 */
final class StartRule {
  /** What the configuration says about persistence. */
  enum Setting {
    APPENDONLY_YES,
    /** Millrace then writes an AOF, and Redis does not. */
    UNSET,
    APPENDONLY_NO,
    /** {@code appendonly no} and no save points. */
    NO_PERSISTENCE
  }

  enum Aof {
    /** There is none, or it has neither a base nor a write. */
    NONE,
    IN_USE,
    /** A server has run in its directory without relying on it. */
    ABANDONED,
    /** Written by a stock server. It does not show whether it was in use until the end. */
    STOCK
  }

  enum Dump {
    /** There is none, it is unreadable, or it is foreign and has no keys. */
    NONE,
    /** It was in the directory while the AOF was in use. */
    KNOWN,
    FOREIGN
  }

  /** The dump's position relative to the last write of the AOF. */
  enum Order {
    /** It lies within the AOF's history, before a write. */
    BEHIND,
    SAME,
    /** It continues the AOF's history. */
    AHEAD,
    /** It has another history, and was saved after the last time that the AOF records. */
    NEWER,
    /** It has another history, and is not known to be newer. */
    OLDER
  }

  enum Choice {
    AOF,
    /** The dump, or an empty dataset if there is none. */
    DUMP,
    REFUSE
  }

  private StartRule() {}

  /** Asks for the order only if it matters, because that reads the ledger. */
  static Choice choose(Setting setting, Aof aof, Dump dump, Supplier<Order> order) {
    if (aof == Aof.NONE) {
      return Choice.DUMP;
    }
    if (setting == Setting.APPENDONLY_NO || setting == Setting.NO_PERSISTENCE) {
      return aof == Aof.IN_USE && losesWrites(setting, dump, order) ? Choice.REFUSE : Choice.DUMP;
    }
    if (aof == Aof.ABANDONED && isSuccessor(dump, order)) {
      return Choice.DUMP;
    }
    return setting == Setting.UNSET && dump == Dump.FOREIGN && order.get() != Order.SAME
        ? Choice.REFUSE
        : Choice.AOF;
  }

  /** Whether ignoring the AOF would lose writes that the operator has not given up. */
  private static boolean losesWrites(Setting setting, Dump dump, Supplier<Order> order) {
    return switch (dump) {
      case NONE -> setting != Setting.NO_PERSISTENCE;
      case KNOWN -> order.get() == Order.BEHIND || order.get() == Order.OLDER;
      case FOREIGN -> order.get() == Order.BEHIND;
    };
  }

  /** Whether the dump has taken the place of an abandoned AOF. */
  private static boolean isSuccessor(Dump dump, Supplier<Order> order) {
    return switch (dump) {
      case NONE -> false;
      case KNOWN -> order.get() == Order.AHEAD;
      case FOREIGN -> order.get() == Order.AHEAD || order.get() == Order.NEWER;
    };
  }
}
