package dev.millrace.tools.backup.target;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Local files that hold segments until they are uploaded. Each file is unlinked as soon as it is
 * opened, so a crash leaves nothing behind. After a crash, the backup fetches that data from the
 * master again. Thread-safe.
 */
final class Spool implements Closeable {
  private final Path directory;
  private final Set<FileChannel> files = ConcurrentHashMap.newKeySet();

  Spool(Path directory) {
    this.directory = directory;
  }

  FileChannel create() throws IOException {
    FileChannel file =
        FileChannel.open(
            Files.createTempFile(Files.createDirectories(directory), "millrace-spool-", ""),
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
    files.add(file);
    return file;
  }

  void release(FileChannel file) throws IOException {
    files.remove(file);
    file.close();
  }

  @Override
  public void close() throws IOException {
    for (FileChannel file : files) {
      release(file);
    }
  }
}
