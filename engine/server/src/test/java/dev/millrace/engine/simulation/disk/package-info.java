/**
 * A simulated disk. It implements the {@code java.nio.file} API, so the server's real file code
 * runs on it.
 */
@NullMarked
package dev.millrace.engine.simulation.disk;

import org.jspecify.annotations.NullMarked;
