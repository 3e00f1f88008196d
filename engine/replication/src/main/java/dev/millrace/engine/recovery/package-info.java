/**
 * Rebuilds a dataset from an RDB file, a Millrace AOF or a redis-server AOF. Startup, DEBUG RELOAD,
 * rollbacks and the tools all load through {@code DatasetLoader}.
 */
@NullMarked
package dev.millrace.engine.recovery;

import org.jspecify.annotations.NullMarked;
