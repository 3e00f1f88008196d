/**
 * The non-string value types. A small value is a listpack inside its entry, and a large one uses
 * separate off-heap structures. Types implement their RDB encoding, but no commands.
 *
 * <p>Small collections use Redis's byte formats, so RDB and DUMP write them verbatim. A large hash
 * or set is a {@code Dict}, a sorted set a {@code Dict} and a {@code Tree} (a B+tree with counts,
 * for ranks), a list a {@code Quicklist}, and a stream a {@code Tree} of listpacks. Each type
 * supports incremental freeing.
 */
@NullMarked
package dev.millrace.engine.value;

import org.jspecify.annotations.NullMarked;
