/** CPU time of every command beside Redis and Valkey: run it with {@code bench/commands}. */
@NullMarked
package dev.millrace.bench.commands;

import org.jspecify.annotations.NullMarked;
