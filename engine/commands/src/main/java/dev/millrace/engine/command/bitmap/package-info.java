/**
 * Commands that treat a string as a bit array, starting at the most significant bit of the first
 * byte.
 */
@NullMarked
package dev.millrace.engine.command.bitmap;

import org.jspecify.annotations.NullMarked;
