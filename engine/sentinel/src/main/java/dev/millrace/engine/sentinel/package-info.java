/**
 * A Sentinel: the server that watches others, and replaces a master that is gone.
 *
 * <p>It is the same server without a dataset, with only the commands that are marked for it. Begin
 * with the package {@code watch}, which makes all decisions, on the executor thread. This package
 * gives it real connections, the configuration file and users' scripts.
 */
@NullMarked
package dev.millrace.engine.sentinel;

import org.jspecify.annotations.NullMarked;
