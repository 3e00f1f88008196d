/** The {@code millrace} command line and the tools that accompany the server. */
@NullMarked
package dev.millrace.tools;

import org.jspecify.annotations.NullMarked;
