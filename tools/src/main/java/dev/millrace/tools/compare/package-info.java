/**
 * {@code millrace compare}: checks that two servers hold the same data at one replication offset.
 */
@NullMarked
package dev.millrace.tools.compare;

import org.jspecify.annotations.NullMarked;
