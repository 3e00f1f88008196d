package dev.millrace.engine.keyspace;

import java.util.function.LongConsumer;

/** Lets a simulation see the keys that commands hide because they have expired. */
public final class EntryInsight {

  private EntryInsight() {}

  /** Visits every stored entry. The visitor must not change the database. */
  public static void forEach(Database database, LongConsumer visitor) {
    database.tables().forEach(visitor::accept);
  }
}
