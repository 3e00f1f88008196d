/** Progress output for long-running commands. */
@NullMarked
package dev.millrace.tools.terminal;

import org.jspecify.annotations.NullMarked;
