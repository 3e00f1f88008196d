package dev.millrace.aof.directory;

import dev.millrace.aof.files.SegmentFile;

/**
 * Complete zstd frames of a compressed segment, to be sent without decompression.
 *
 * @param file stays open until the {@code SegmentSource} moves to the next segment or is closed
 * @param filePosition where the first frame begins
 * @param storedBytes the compressed length of the frames
 * @param plainBytes the uncompressed length of the frames
 */
public record StoredFrames(
    SegmentFile file, long filePosition, long storedBytes, long plainBytes) {}
