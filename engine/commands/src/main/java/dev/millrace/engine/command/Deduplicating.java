package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;

/** A handler that gives the retry of a completed request its recorded reply. */
public interface Deduplicating extends CommandHandler {
  /** Whether the request has a record, so that running it now would change nothing. */
  boolean hasCompleted(Client client, Request request);
}
