/** The set type and its RDB encodings. */
@NullMarked
package dev.millrace.engine.value.set;

import org.jspecify.annotations.NullMarked;
