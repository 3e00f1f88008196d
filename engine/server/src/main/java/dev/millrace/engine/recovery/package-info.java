/**
 * Rebuilds a dataset from disk: from an RDB file, from our AOF, or from the AOF of a redis-server.
 * The start, DEBUG RELOAD, a rollback and the tools all load through {@code DatasetLoader}.
 */
@NullMarked
package dev.millrace.engine.recovery;

import org.jspecify.annotations.NullMarked;
