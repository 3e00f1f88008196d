/**
 * Snapshots of the dataset, and the RDB files outside the AOF. {@code Snapshots} scans the dataset
 * incrementally, without fork, for AOF base snapshots, RDB files ({@code RdbSaves}, {@code
 * ReplacedDatasets}) and digests ({@code DigestsAtOffset}). {@code ForeignDumps} keeps a save from
 * overwriting a dump that is not this server's.
 */
@NullMarked
package dev.millrace.engine.persistence.rdb;

import org.jspecify.annotations.NullMarked;
