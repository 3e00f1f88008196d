/**
 * Makes the JIT compiler compile the server's hot paths before a peak needs them (decision 0056).
 * The entry point is {@code WarmUp}, which decides when.
 *
 * <p>{@code Workload} sends the {@code Requests} of a peak and the {@code Dialogues} of
 * applications to the temporary servers of a {@code Stage}. Those run in this process, and share
 * only their code with the real server. They have no directory and no port: their AOF is in memory,
 * and their sockets come from a {@code PrivateNetwork}. {@code SpareTime} paces the work.
 */
@NullMarked
package dev.millrace.engine.warmup;

import org.jspecify.annotations.NullMarked;
