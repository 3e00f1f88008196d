package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.SourceFacts;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A property of a stock server that changes the meaning of a plugin's commands, such as its
 * module's version or defaults. The value is a short ASCII text, and is empty if the commands mean
 * what they do in Millrace's own stream. Plugins read it from {@link
 * dev.millrace.engine.keyspace.Keyspace#sourceFacts}.
 *
 * <p>Stateless; any thread.
 */
public interface SourceFact {
  /** The RDB aux field that stores the value. */
  String auxField();

  /** The field of {@code INFO persistence} that shows a non-empty value. */
  String infoField();

  /**
   * Returns the value, or null if the source does not reveal it. If a master's value differs from
   * the dataset's, the replica takes a full sync.
   */
  @Nullable String of(StockSource source) throws IOException;

  /** The value to store if the source does not reveal one. */
  default String assumed(StockSource source) {
    return "";
  }

  /** Whether the commands of a stream with these facts may create keys that no command names. */
  default boolean createsUnnamedKeys(SourceFacts facts) {
    return false;
  }
}
