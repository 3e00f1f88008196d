/** Decodes the master's stream ({@code StreamPipe}) and applies it ({@code MasterStream}). */
@NullMarked
package dev.millrace.engine.following.stream;

import org.jspecify.annotations.NullMarked;
