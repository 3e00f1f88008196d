/**
 * A simulated disk. It implements the {@code java.nio.file} API, so the server's real file code
 * runs on it.
 *
 * <p>A power failure loses any directory entry that was not fsynced, and any sectors of such data,
 * also before others that survive. A failed fsync mostly drops its pages, which are lost once the
 * process has ended.
 */
@NullMarked
package dev.millrace.engine.simulation.disk;

import org.jspecify.annotations.NullMarked;
