/**
 * Passes what the link has received to the executor, to be applied now or after a delay ({@code
 * MasterStreamQueue}).
 */
@NullMarked
package dev.millrace.engine.following.queue;

import org.jspecify.annotations.NullMarked;
