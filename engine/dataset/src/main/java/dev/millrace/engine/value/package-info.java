/**
 * The non-string value types. A small value is a listpack inside its entry, and a large one uses
 * separate off-heap structures. Types implement their RDB encoding, but no commands.
 *
 * <p>Small collections use Redis's byte formats, so RDB and DUMP write them verbatim. A large hash
 * or set is a {@code Dict}. A large sorted set is a {@code Dict} plus a {@code Tree} (a B+tree with
 * counts for rank queries). A large list is a {@code Quicklist}, and a stream is a {@code Tree} of
 * listpacks. Each type supports incremental freeing.
 */
@NullMarked
package dev.millrace.engine.value;

import org.jspecify.annotations.NullMarked;
