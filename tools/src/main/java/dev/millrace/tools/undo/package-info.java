/**
 * {@code millrace undo}: takes back the selected commands, the <i>job</i>, and keeps all other
 * writes. {@code JobSearch} finds the keys that the job changed, {@code JobReplay} their values
 * before and after it, and {@code ConflictSearch} the other writes to them. {@code Undo} decides
 * what happens to each key, and {@code LiveKeys} compares and writes it under WATCH.
 */
@NullMarked
package dev.millrace.tools.undo;

import org.jspecify.annotations.NullMarked;
