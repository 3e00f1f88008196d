package dev.millrace.tools.backup;

import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/**
 * The settings shared by all shard writers of a bucket.
 *
 * @param uploadEvery how often the newest bytes are uploaded
 * @param deleteAfter how long objects stay after the catalog has dropped them
 * @param spoolBytesMax the per-shard limit on pending uploads, excluding the open segment
 * @param random thread-safe
 */
record BucketSettings(
    Duration uploadEvery,
    Duration deleteAfter,
    Path workDirectory,
    long spoolBytesMax,
    InstantSource clock,
    RandomGenerator random) {}
