/**
 * The types of value beside the string: what a key's entry holds for each, small in one listpack
 * inside the entry, large in structures off-heap. Types know their RDB form and no command.
 *
 * <p>A small collection is in Redis's own bytes, so RDB and DUMP write it as it is. A large hash or
 * set is a {@code Dict}, a sorted set a {@code Dict} and a {@code Tree} (a B+tree with counts, for
 * ranks), a list a {@code Quicklist}, and a stream a {@code Tree} of listpacks. Each type frees
 * itself in slices.
 */
@NullMarked
package dev.millrace.engine.value;

import org.jspecify.annotations.NullMarked;
