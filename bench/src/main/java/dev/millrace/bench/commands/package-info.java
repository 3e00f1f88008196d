/**
 * Times every command, service and tool, compared with Redis and Valkey. Run it with {@code
 * bench/commands}.
 */
@NullMarked
package dev.millrace.bench.commands;

import org.jspecify.annotations.NullMarked;
