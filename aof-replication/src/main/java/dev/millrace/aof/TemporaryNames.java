package dev.millrace.aof;

import dev.millrace.aof.format.Manifest;

/** The names of the unfinished files in the directory of an AOF. */
public final class TemporaryNames {

  private TemporaryNames() {}

  public static boolean matches(String fileName) {
    return fileName.startsWith(LogFiles.TEMPORARY_PREFIX) || Manifest.isTemporary(fileName);
  }
}
