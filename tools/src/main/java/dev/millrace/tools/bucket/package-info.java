/**
 * The layout of a backup in a bucket (decision 0046). Below the prefix of one server or shard:
 *
 * <pre>
 *   catalog                                          {@link Catalog}: branches, bases and segments
 *   GENERATION-ID/base-OFFSET-N.PART.zst             {@link StoredFile}s, in {@link Part}s
 *   GENERATION-ID/stream-FROM-TO-N.PART.zst
 *   GENERATION-ID/tail-N-INDEX-FROM-TO-TIMES.PART.zst
 * </pre>
 *
 * <p>{@link Contents} is the reader's view, and only {@link CatalogWriter} changes it. This package
 * neither talks to servers nor decides on retention.
 */
@NullMarked
package dev.millrace.tools.bucket;

import org.jspecify.annotations.NullMarked;
