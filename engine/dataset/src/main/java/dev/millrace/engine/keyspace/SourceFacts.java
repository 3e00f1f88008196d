package dev.millrace.engine.keyspace;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What plugins need to know about the stock server that wrote a replication stream, in order to
 * apply its commands as it did. Every base stores these facts, so a restart, a rollback, a restore
 * and a chained replica all read the stream in the same way.
 *
 * <p>Immutable.
 *
 * @param auxFields the facts, by the names of their RDB aux fields
 */
public record SourceFacts(SortedMap<String, String> auxFields) {
  /** The facts of a stream that Millrace wrote. */
  public static final SourceFacts NONE = new SourceFacts(Collections.emptySortedMap());

  /** Returns a fact, or an empty string if it is absent. */
  public String get(String auxField) {
    return auxFields.getOrDefault(auxField, "");
  }

  /** Returns a copy with one fact replaced. An empty value removes it. */
  public SourceFacts with(String auxField, String value) {
    SortedMap<String, String> changed = new TreeMap<>(auxFields);
    changed.put(auxField, value);
    changed.remove(auxField, "");
    return new SourceFacts(Collections.unmodifiableSortedMap(changed));
  }
}
