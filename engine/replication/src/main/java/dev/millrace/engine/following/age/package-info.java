/**
 * The age of a replica's data: {@code AgeWatch} samples it, and {@code AgeFile} keeps it across a
 * restart. The same samples tell {@code core/CatchUp} when the replica has caught up.
 */
@NullMarked
package dev.millrace.engine.following.age;

import org.jspecify.annotations.NullMarked;
