/** {@code DEBUG}, and the digests that compare datasets. */
@NullMarked
package dev.millrace.engine.admin.debug;

import org.jspecify.annotations.NullMarked;
