/** A minimal RESP client for the tools. */
@NullMarked
package dev.millrace.tools.resp;

import org.jspecify.annotations.NullMarked;
