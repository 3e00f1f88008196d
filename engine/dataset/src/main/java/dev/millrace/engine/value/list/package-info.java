/** The list type and its RDB encodings. */
@NullMarked
package dev.millrace.engine.value.list;

import org.jspecify.annotations.NullMarked;
