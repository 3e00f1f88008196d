/**
 * The files of an open AOF, their pins and their lock; start at {@code Catalog}. It depends on none
 * of the jobs.
 */
@NullMarked
package dev.millrace.aof.core;

import org.jspecify.annotations.NullMarked;
