/** Test support: a real redis-server, and a minimal RESP client for any server. */
@NullMarked
package dev.millrace.engine.testing;

import org.jspecify.annotations.NullMarked;
