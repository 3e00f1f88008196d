package dev.millrace.engine.pipeline;

import dev.millrace.engine.protocol.ProtocolError;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Server-wide counters for INFO STATS and ERRORSTATS.
 *
 * <p>Owned by: executor thread.
 */
public final class Statistics {
  private static final int ERROR_CODES_MAX = 128;
  private static final int ERROR_CODE_CHARS_MAX = 30;

  private final AtomicInteger migrateSockets = new AtomicInteger();
  private final RoundStatistics rounds = new RoundStatistics();
  private final AtomicLong units = new AtomicLong();
  private long commands;
  private long queryBufferDisconnections;
  private long connections;
  private long rejectedConnections;
  private long evictedClients;
  private long evictedScripts;
  private long internalErrors;
  private long errorReplies;
  private long unexpectedErrorReplies;
  private final Map<String, Long> errorsByCode = new TreeMap<>();

  /**
   * Counts the start of a top-level command for {@link #progress}. Not called during a busy script.
   */
  void unitBegun() {
    units.setOpaque(units.getPlain() + 1);
  }

  /** A counter that increases whenever the executor starts another command. Any thread. */
  public long progress() {
    return units.getOpaque();
  }

  public void commandStarted() {
    commands++;
  }

  public long commands() {
    return commands;
  }

  public void connected() {
    connections++;
  }

  public long connections() {
    return connections;
  }

  public void connectionRejected() {
    rejectedConnections++;
  }

  public long rejectedConnections() {
    return rejectedConnections;
  }

  /** Counts a client evicted by maxmemory-clients. */
  public void clientEvicted() {
    evictedClients++;
  }

  public long evictedClients() {
    return evictedClients;
  }

  void scriptEvicted() {
    evictedScripts++;
  }

  public long evictedScripts() {
    return evictedScripts;
  }

  void internalError() {
    internalErrors++;
  }

  /** The number of requests that failed with an unexpected exception. */
  public long internalErrors() {
    return internalErrors;
  }

  /**
   * Counts an error reply by its code: the first word, or ERR if that is too long. The number of
   * distinct codes is bounded.
   */
  public void errorReplied(String text) {
    errorReplies++;
    int end = text.indexOf(' ');
    String code = end < 0 || end > ERROR_CODE_CHARS_MAX ? "ERR" : text.substring(0, end);
    if (errorsByCode.size() < ERROR_CODES_MAX || errorsByCode.containsKey(code)) {
      errorsByCode.merge(code, 1L, Long::sum);
    }
  }

  public long errorReplies() {
    return errorReplies;
  }

  /** Counts error replies to a master or a replica. */
  void unexpectedErrorsReplied(long count) {
    unexpectedErrorReplies += count;
  }

  public long unexpectedErrorReplies() {
    return unexpectedErrorReplies;
  }

  /** The number of error replies per code. */
  public Map<String, Long> errorsByCode() {
    return Collections.unmodifiableMap(errorsByCode);
  }

  /** Records a protocol error that disconnects a client. */
  void protocolError(ProtocolError error) {
    queryBufferDisconnections += error.isBufferLimit() ? 1 : 0;
  }

  /** Counts a client that was disconnected for having too many pending requests. */
  public void queryBufferExceeded() {
    queryBufferDisconnections++;
  }

  /** Clients disconnected by {@code client-query-buffer-limit}. */
  public long queryBufferDisconnections() {
    return queryBufferDisconnections;
  }

  public RoundStatistics rounds() {
    return rounds;
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void reset() {
    rounds.reset();
    queryBufferDisconnections = 0;
    commands = 0;
    connections = 0;
    rejectedConnections = 0;
    evictedClients = 0;
    evictedScripts = 0;
    internalErrors = 0;
    errorReplies = 0;
    unexpectedErrorReplies = 0;
    errorsByCode.clear();
  }

  /** The number of connections that MIGRATE has open. Any thread. */
  public AtomicInteger migrateSockets() {
    return migrateSockets;
  }
}
