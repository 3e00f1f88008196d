package dev.millrace.aof.integrity;

import java.io.IOException;

/**
 * Thrown for AOF corruption that a crash cannot explain. The server does not repair such corruption
 * itself, because only the operator may decide to discard data. The message names the file, the
 * first replication offset that may be corrupt, and a repair command.
 */
public sealed class LogDamagedException extends IOException permits AnnotatedLogException {
  private static final long serialVersionUID = 1L;

  private final String file;
  private final long offset;
  private final String problem;
  private final String repairCommand;

  /**
   * Describes the corruption.
   *
   * @param file name of the corrupt file
   * @param offset replication offset of the first untrusted byte, or -1 if there is no single
   *     location
   * @param problem description of the corruption
   * @param repairCommand the command line that would repair it
   */
  public LogDamagedException(String file, long offset, String problem, String repairCommand) {
    super(
        problem
            + " in "
            + file
            + (offset < 0 ? "" : " at replication offset " + offset)
            + "; check it with `millrace aof verify`, repair it with `"
            + repairCommand
            + "`");
    this.file = file;
    this.offset = offset;
    this.problem = problem;
    this.repairCommand = repairCommand;
  }

  /** Name of the corrupt file. */
  public String file() {
    return file;
  }

  /** Replication offset of the first byte that cannot be trusted, or -1. */
  public long offset() {
    return offset;
  }

  /** The description of the corruption, without file and offset. */
  public String problem() {
    return problem;
  }

  /** The command line that would repair the AOF. */
  public String repairCommand() {
    return repairCommand;
  }
}
