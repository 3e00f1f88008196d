/**
 * The server as a process: signals, systemd, the pid file, the OOM score and the server log. Begin
 * with {@code OwnProcess}, the entry. An embedded server uses only {@code StopSignals} and {@code
 * OomScore}.
 */
@NullMarked
package dev.millrace.engine.process;

import org.jspecify.annotations.NullMarked;
