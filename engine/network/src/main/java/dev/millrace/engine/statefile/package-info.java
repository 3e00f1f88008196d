/** Keeps a small state file up to date without making the executor wait for the disk. */
@NullMarked
package dev.millrace.engine.statefile;

import org.jspecify.annotations.NullMarked;
