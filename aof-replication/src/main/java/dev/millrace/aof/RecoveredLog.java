package dev.millrace.aof;

import dev.millrace.aof.format.Manifest;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A log's directory once it is in order.
 *
 * @param listed whether a manifest is kept
 * @param segments oldest first, the last one open
 * @param bases newest first
 * @param openCrc checksum over what the open segment holds
 * @param late what had no room on the disk yet
 */
record RecoveredLog(
    Manifest manifest,
    boolean listed,
    List<Segment> segments,
    List<Base> bases,
    CRC32C openCrc,
    Recovery recovery,
    LateSteps late) {}
