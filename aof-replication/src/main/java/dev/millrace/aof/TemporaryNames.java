package dev.millrace.aof;

import dev.millrace.aof.format.Manifest;

/** Recognizes the names of temporary files in an AOF directory. */
public final class TemporaryNames {

  private TemporaryNames() {}

  public static boolean matches(String fileName) {
    return fileName.startsWith(LogFiles.TEMPORARY_PREFIX) || Manifest.isTemporary(fileName);
  }
}
