/** The commands of {@code millrace aof} that list, verify, print and truncate the files. */
@NullMarked
package dev.millrace.tools.inspection;

import org.jspecify.annotations.NullMarked;
