/**
 * Process-level integration: signals, systemd, the PID file, the OOM score and the server log. The
 * entry point is {@code OwnProcess}. An embedded server uses only {@code StopSignals} and {@code
 * OomScore}.
 */
@NullMarked
package dev.millrace.engine.process;

import org.jspecify.annotations.NullMarked;
