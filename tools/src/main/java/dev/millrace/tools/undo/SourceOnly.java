package dev.millrace.tools.undo;

import dev.millrace.engine.offline.PayloadComparison;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.util.List;

/** Stands in for a server in a report without one: the keys are as the source has left them. */
record SourceOnly(Undo undo, PayloadComparison values) implements Undo.Target {
  @Override
  public void settle(List<ChangedKey> keys, boolean writes, Work work) throws IOException {
    long nowMillis = System.currentTimeMillis();
    for (ChangedKey key : keys) {
      key.outcome = undo.judge(key, sightingOf(key), nowMillis);
      work.advance(1);
    }
  }

  private Sighting sightingOf(ChangedKey key) throws IOException {
    if (key.hasAtLeast(Conflict.Kind.WRITTEN)) {
      return Sighting.UNKNOWN;
    }
    return key.after == null ? Sighting.ABSENT : Sighting.of(key, key.after, values);
  }
}
