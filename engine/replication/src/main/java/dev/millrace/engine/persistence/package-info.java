/**
 * The AOF and the snapshots of a running server. The entry point is {@code Storage}, which builds
 * the parts in the subpackages. This package also has their commands ({@code ServerPersistence}),
 * save points, directives and INFO fields, and their end ({@code StorageShutdown}).
 *
 * <p>Each subpackage uses only those before it:
 *
 * <ol>
 *   <li>{@code files}: directories, their locks, and small files.
 *   <li>{@code stream}: the replication stream, its backlog and its journal.
 *   <li>{@code rdb}: snapshots, and the dump.
 *   <li>{@code lifecycle}: the states of the AOF, and its bases.
 *   <li>{@code rewrite}: when a new base is due.
 *   <li>{@code pressure}: waiting for the disk.
 * </ol>
 *
 * <p>A start checks the files by {@code aof/check}, as the tools do. {@code aof/core/StockBarrier}
 * makes Redis refuse a directory that it would load wrongly, and {@code LastBase} removes the cause
 * at a shutdown.
 */
@NullMarked
package dev.millrace.engine.persistence;

import org.jspecify.annotations.NullMarked;
