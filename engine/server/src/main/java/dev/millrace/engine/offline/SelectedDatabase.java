package dev.millrace.engine.offline;

import dev.millrace.engine.recovery.stream.CommandScanner;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;

/**
 * Follows the SELECTs in a replication stream, without interpreting any other command.
 *
 * <p>Owned by: one thread.
 */
public final class SelectedDatabase {
  /** Stands for a database that cannot be told, as after a corrupt SELECT. */
  public static final int UNKNOWN = -1;

  private long argumentPosition;
  private int argumentLength;

  private SelectedDatabase() {}

  /** Returns the database that is selected after these commands. */
  public static int after(MemorySegment commands, int before) {
    return new SelectedDatabase().follow(commands, before);
  }

  private int follow(MemorySegment content, int before) {
    CommandScanner commands =
        new CommandScanner((_, position, length) -> {
          argumentPosition = position;
          argumentLength = length;
        });
    int database = before;
    while (commands.scan(content, commands.position()) == CommandScanner.Found.COMMAND) {
      if (commands.count() == 2 && commands.isNamed("select")) {
        byte[] number =
            content.asSlice(argumentPosition, argumentLength).toArray(ValueLayout.JAVA_BYTE);
        try {
          database = Integer.parseInt(new String(number, StandardCharsets.US_ASCII));
        } catch (NumberFormatException corrupt) {
          database = UNKNOWN;
        }
      }
    }
    return database;
  }
}
