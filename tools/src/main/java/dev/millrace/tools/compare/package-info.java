/**
 * {@code millrace compare}: checks that two servers hold the same data. {@code CompareCommand}
 * compares the digests that {@code DigestFetch} gets at one replication offset. {@code
 * KeyComparison} scans the keys instead: a {@code KeyReader} reduces each to a {@code Reading}, and
 * {@code Differences} judges the two.
 */
@NullMarked
package dev.millrace.tools.compare;

import org.jspecify.annotations.NullMarked;
