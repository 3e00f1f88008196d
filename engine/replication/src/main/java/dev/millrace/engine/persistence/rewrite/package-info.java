/**
 * Decides when the AOF gets a new base without a command. {@code Rewrites} gathers the facts for
 * the pure {@code RewritePolicy}, which starts and paces rewrites as the AOF grows. {@code
 * LogRepair} asks for a base when a file is missing or corrupt.
 */
@NullMarked
package dev.millrace.engine.persistence.rewrite;

import org.jspecify.annotations.NullMarked;
