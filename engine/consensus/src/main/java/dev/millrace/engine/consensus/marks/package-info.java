/**
 * What a leader tells its followers beside the writes: its clock, so that the next leader expires
 * no key early, and its commit offset, so that followers pass on only committed writes.
 */
@NullMarked
package dev.millrace.engine.consensus.marks;

import org.jspecify.annotations.NullMarked;
