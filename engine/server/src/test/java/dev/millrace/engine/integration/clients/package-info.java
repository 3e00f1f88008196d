/**
 * Unmodified client libraries and tools against a whole server.
 *
 * <p>Tests {@code engine.protocol}, {@code engine.net} and {@code engine.command}.
 */
@NullMarked
package dev.millrace.engine.integration.clients;

import org.jspecify.annotations.NullMarked;
