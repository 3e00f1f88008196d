package dev.millrace.engine.recovery;

import dev.millrace.aof.files.FileSegmentStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a copy of an RDB file when loading skipped some of its data. The next save would otherwise
 * destroy that data.
 */
final class OriginalRdb {
  private static final Logger LOG = LoggerFactory.getLogger(OriginalRdb.class);

  private OriginalRdb() {}

  /**
   * Keeps a copy of the file. The copy's name contains the file's modification time, so loading the
   * same file again does not create a second copy.
   */
  static void keep(Path file) throws IOException {
    long modified = Files.getLastModifiedTime(file).toMillis();
    Path kept = file.resolveSibling(file.getFileName() + ".original-" + modified);
    try {
      if (!Files.exists(kept) || Files.mismatch(file, kept) != -1) {
        linkOrCopy(file, kept);
        FileSegmentStore.syncDirectory(kept.toAbsolutePath().resolveSibling(""));
      }
    } catch (IOException e) {
      throw new IOException(
          "cannot keep " + file + ", which has skipped data, as " + kept + ": " + e, e);
    }
    LOG.warn("A save replaces {} and loses what was skipped, so it is also kept as {}", file, kept);
  }

  /**
   * Hard-links the file, or copies it if linking fails. A link is safe because a save replaces the
   * file by renaming.
   */
  private static void linkOrCopy(Path file, Path kept) throws IOException {
    try {
      Files.createLink(kept, file.toRealPath());
    } catch (IOException | UnsupportedOperationException noLink) {
      Path draft = kept.resolveSibling(kept.getFileName() + ".tmp");
      Files.copy(file, draft, StandardCopyOption.REPLACE_EXISTING);
      try (FileChannel copy = FileChannel.open(draft, StandardOpenOption.READ)) {
        copy.force(true);
      }
      // This move fails if the target exists, so no earlier copy is overwritten.
      Files.move(draft, kept);
    }
  }
}
