package dev.millrace.engine.command.script;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import java.util.EnumSet;
import java.util.Set;

/**
 * Represents a script as a dummy command, so that the usual checks for commands can decide whether
 * the script may run. The dummy command gets its WRITE, DENYOOM and STALE flags from the flags that
 * the script declares.
 *
 * <p>Immutable and thread-safe.
 */
final class ScriptKinds {
  private static final int WRITES = 1;
  private static final int NEEDS_MEMORY = 2;
  private static final int READS_STALE = 4;
  private static final Command[] KINDS = new Command[8];

  static {
    for (int i = 0; i < KINDS.length; i++) {
      EnumSet<CommandFlag> flags = EnumSet.noneOf(CommandFlag.class);
      if ((i & WRITES) != 0) {
        flags.add(CommandFlag.WRITE);
      }
      if ((i & NEEDS_MEMORY) != 0) {
        flags.add(CommandFlag.DENYOOM);
      }
      if ((i & READS_STALE) != 0) {
        flags.add(CommandFlag.STALE);
      }
      KINDS[i] =
          Command.named("script")
              .arity(-3)
              .flags(flags.toArray(CommandFlag[]::new))
              .handledBy(call -> {})
              .build();
    }
  }

  private ScriptKinds() {}

  /**
   * Returns a dummy command that stands for a script with these flags, so that the server can check
   * the script like any other command.
   */
  static Command of(Set<ScriptFlag> flags) {
    boolean writes = !flags.contains(ScriptFlag.NO_WRITES);
    // A no-writes script is allowed when out of memory.
    boolean needsMemory = writes && !flags.contains(ScriptFlag.ALLOW_OOM);
    return KINDS[
        (writes ? WRITES : 0)
            | (needsMemory ? NEEDS_MEMORY : 0)
            | (flags.contains(ScriptFlag.ALLOW_STALE) ? READS_STALE : 0)];
  }

  /**
   * Returns the dummy command that stands for a script without a shebang line. The dummy has no
   * flags. Because STALE is not set, a stale replica can reject the script before it starts. WRITE
   * and DENYOOM are checked later, on each command that the script calls.
   */
  static Command withoutShebang() {
    return KINDS[0];
  }
}
