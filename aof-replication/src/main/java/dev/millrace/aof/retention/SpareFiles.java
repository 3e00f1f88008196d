package dev.millrace.aof.retention;

import java.nio.file.Path;

/**
 * Files outside the AOF that may be deleted when it runs out of space. Any thread but the executor.
 */
@FunctionalInterface
public interface SpareFiles {
  SpareFiles NONE = _ -> 0;

  /** Deletes one file on the volume of this directory. Returns its size, or 0 if there is none. */
  long deleteOne(Path aofDirectory);
}
