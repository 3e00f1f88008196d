package dev.millrace.aof.core;

import dev.millrace.aof.format.Manifest;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The state of an AOF directory after recovery.
 *
 * @param listed whether the directory has a manifest
 * @param segments oldest first; the last is open for appending
 * @param bases newest first
 * @param openCrc checksum of the open segment's content
 * @param late the disk operations that were deferred because the disk was full
 * @param beganEmpty whether the dataset is known to have been empty at offset 0
 * @param beganAt the offset at which the AOF was created
 * @param fetchedUpTo the offset before which it has only fetched segments
 */
public record RecoveredLog(
    Manifest manifest,
    boolean listed,
    List<Segment> segments,
    List<Base> bases,
    boolean beganEmpty,
    long beganAt,
    long fetchedUpTo,
    CRC32C openCrc,
    Recovery recovery,
    LateSteps late) {}
