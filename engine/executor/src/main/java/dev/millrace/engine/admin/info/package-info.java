/**
 * {@code INFO}: its sections, and the status interfaces through which other packages supply the
 * values.
 */
@NullMarked
package dev.millrace.engine.admin.info;

import org.jspecify.annotations.NullMarked;
