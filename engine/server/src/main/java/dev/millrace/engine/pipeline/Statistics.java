package dev.millrace.engine.pipeline;

import dev.millrace.engine.protocol.ProtocolError;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counters of the whole server, as INFO STATS and ERRORSTATS tell them.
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
  private long errorReplies;
  private long unexpectedErrorReplies;
  private final Map<String, Long> errorsByCode = new TreeMap<>();

  /** A command of a client or a master begins, and not in the midst of a script. */
  void unitBegun() {
    units.setOpaque(units.getPlain() + 1);
  }

  /** Changes whenever the executor goes on to another command. Any thread. */
  public long progress() {
    return units.getOpaque();
  }

  /** A command begins. */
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

  /** A client was closed for the sake of maxmemory-clients. */
  public void clientEvicted() {
    evictedClients++;
  }

  public long evictedClients() {
    return evictedClients;
  }

  /**
   * An error was replied; its first word is its code, unless it is a long one. The number of codes
   * kept is bounded.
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

  /** So many errors were the answer to a master or a replica. */
  void unexpectedErrorsReplied(long count) {
    unexpectedErrorReplies += count;
  }

  public long unexpectedErrorReplies() {
    return unexpectedErrorReplies;
  }

  /** How often each code was replied. */
  public Map<String, Long> errorsByCode() {
    return Collections.unmodifiableMap(errorsByCode);
  }

  /** A client is disconnected because of this error. */
  void protocolError(ProtocolError error) {
    queryBufferDisconnections += error.isBufferLimit() ? 1 : 0;
  }

  /** A client was disconnected because too many of its requests were waiting. */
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

  /** CONFIG RESETSTAT. */
  public void reset() {
    rounds.reset();
    queryBufferDisconnections = 0;
    commands = 0;
    connections = 0;
    rejectedConnections = 0;
    evictedClients = 0;
    errorReplies = 0;
    unexpectedErrorReplies = 0;
    errorsByCode.clear();
  }

  /** The number of connections that MIGRATE has open. Any thread. */
  public AtomicInteger migrateSockets() {
    return migrateSockets;
  }
}
