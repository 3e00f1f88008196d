/**
 * Stores a backup in a bucket (decision 0046). Each server or shard has its own prefix, with these
 * objects under it:
 *
 * <pre>
 *   catalog                                          {@link Catalog}: branches, bases and segments
 *   GENERATION-ID/base-OFFSET-N.PART.zst             {@link StoredFile}s, in {@link Part}s
 *   GENERATION-ID/stream-FROM-TO-N.PART.zst
 *   GENERATION-ID/tail-N-INDEX-FROM-TO-TIMES.PART.zst
 * </pre>
 *
 * <p>Readers see the backup through {@link Contents}. Only {@link CatalogWriter} changes the
 * backup. This package does not talk to servers, and does not decide what to retain.
 */
@NullMarked
package dev.millrace.tools.bucket;

import org.jspecify.annotations.NullMarked;
