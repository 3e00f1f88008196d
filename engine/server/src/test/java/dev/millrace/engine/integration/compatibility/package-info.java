/**
 * Compares a whole server with Redis and Valkey across all commands. The tests in {@code
 * engine.command} compare one data type at a time.
 *
 * <p>Tests {@code engine.command}, {@code engine.admin} and {@code engine.protocol}.
 */
@NullMarked
package dev.millrace.engine.integration.compatibility;

import org.jspecify.annotations.NullMarked;
