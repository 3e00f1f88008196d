/**
 * {@code millrace restore}: makes a directory, or sends keys to a server, as they were at a past
 * moment.
 */
@NullMarked
package dev.millrace.tools.restore;

import org.jspecify.annotations.NullMarked;
