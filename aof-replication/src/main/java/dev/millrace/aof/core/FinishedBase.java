package dev.millrace.aof.core;

import dev.millrace.aof.files.FileStamp;
import org.jspecify.annotations.Nullable;

/**
 * A complete and fsynced snapshot in a temporary file, which may become a base.
 *
 * @param stamp taken before the file is renamed, so that even a change right after that is detected
 */
public record FinishedBase(
    long offset, String temporaryName, long bytes, int crc32c, @Nullable FileStamp stamp) {}
