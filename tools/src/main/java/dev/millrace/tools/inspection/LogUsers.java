package dev.millrace.tools.inspection;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * Detects processes that have an AOF's files open, using Linux's {@code /proc}. Other users'
 * processes may be hidden, so this is a safeguard against mistakes and not a lock.
 */
final class LogUsers {
  private static final Path PROCESSES = Path.of("/proc");

  private LogUsers() {}

  /** The PID of another process that has a file open in the directory, if one is visible. */
  static OptionalLong of(Path directory) throws IOException {
    Path real = directory.toRealPath();
    long self = ProcessHandle.current().pid();
    return ProcessHandle.allProcesses()
        .mapToLong(ProcessHandle::pid)
        .filter(pid -> pid != self && hasOpen(pid, real))
        .findFirst();
  }

  private static boolean hasOpen(long pid, Path directory) {
    Path descriptors = PROCESSES.resolve(Long.toString(pid)).resolve("fd");
    try (DirectoryStream<Path> links = Files.newDirectoryStream(descriptors)) {
      for (Path link : links) {
        if (pointsInto(link, directory)) {
          return true;
        }
      }
      return false;
    } catch (IOException | java.nio.file.DirectoryIteratorException e) {
      // The process has exited, or belongs to another user.
      return false;
    }
  }

  private static boolean pointsInto(Path link, Path directory) {
    try {
      return Files.readSymbolicLink(link).startsWith(directory);
    } catch (IOException e) {
      // The file descriptor was closed after it was listed.
      return false;
    }
  }
}
