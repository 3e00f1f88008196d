/**
 * Finds the masters that a backup follows, also through failovers and moved slots; start at {@code
 * Topology}.
 */
@NullMarked
package dev.millrace.tools.backup.source;

import org.jspecify.annotations.NullMarked;
