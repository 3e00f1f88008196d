/**
 * Reads the commands of a replication stream, whether it comes from an AOF or from a master. {@code
 * CommandScanner} finds their boundaries, {@code StreamDecoding} decodes them into a {@code
 * StreamBatch}, and {@code StreamApplier} runs them on the dataset.
 */
@NullMarked
package dev.millrace.engine.recovery.stream;

import org.jspecify.annotations.NullMarked;
