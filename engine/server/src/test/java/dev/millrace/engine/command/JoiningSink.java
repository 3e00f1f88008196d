package dev.millrace.engine.command;

import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;

/** Shows each propagated command in one piece. */
@FunctionalInterface
public interface JoiningSink extends Effects.Sink {
  @Override
  default void append(int database, Longs pieces) {
    long bytes = 0;
    for (long i = 0; i < pieces.size(); i += 2) {
      bytes += pieces.get(i + 1);
    }
    try (Region joined = new Region(bytes)) {
      long at = joined.address();
      for (long i = 0; i < pieces.size(); i += 2) {
        Memory.copy(pieces.get(i), at, pieces.get(i + 1));
        at += pieces.get(i + 1);
      }
      append(database, joined.address(), bytes);
    }
  }
}
