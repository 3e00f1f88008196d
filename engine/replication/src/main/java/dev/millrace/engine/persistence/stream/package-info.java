/**
 * The replication stream and where it is stored. {@code StreamStore} owns the stream, its backlog
 * and its journal, which writes to the {@code CurrentAof}. {@code DatasetPosition} holds the
 * dataset's offset and history in that stream, and {@code WriteTimes} records when each part of it
 * was written.
 */
@NullMarked
package dev.millrace.engine.persistence.stream;

import org.jspecify.annotations.NullMarked;
