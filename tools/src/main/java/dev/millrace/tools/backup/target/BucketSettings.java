package dev.millrace.tools.backup.target;

import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/**
 * The settings shared by all shard writers of a bucket.
 *
 * @param uploadEvery how often the newest bytes are uploaded
 * @param deleteAfter how long an object is kept after it has been removed from the catalog
 * @param spoolBytesMax how many bytes of one shard may wait for upload, not counting the open
 *     segment
 * @param random the random number generator, which must be thread-safe
 */
public record BucketSettings(
    Duration uploadEvery,
    Duration deleteAfter,
    Path workDirectory,
    long spoolBytesMax,
    InstantSource clock,
    RandomGenerator random) {}
