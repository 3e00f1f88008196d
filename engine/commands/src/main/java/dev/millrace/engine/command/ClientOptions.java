package dev.millrace.engine.command;

import java.util.function.LongUnaryOperator;

/**
 * Options and metadata set by the client. Options that are checked on every command are in {@link
 * Client} instead.
 *
 * <p>Owned by: executor thread.
 */
public final class ClientOptions {
  private boolean noEvict;
  private boolean debugsScripts;
  private boolean readsFromReplica;
  private boolean wasAsking;
  private boolean understandsRedirects;
  private String libraryName = "";
  private String libraryVersion = "";
  private LongUnaryOperator writeTimes = LongUnaryOperator.identity();

  /** Handles RESET, which preserves the client library information. */
  public void reset() {
    noEvict = false;
    debugsScripts = false;
    readsFromReplica = false;
  }

  /** Whether the client is exempt from client eviction (CLIENT NO-EVICT). */
  public boolean isNoEvict() {
    return noEvict;
  }

  public void noEvict(boolean value) {
    noEvict = value;
  }

  /** Whether the client has turned on SCRIPT DEBUG. */
  public boolean debugsScripts() {
    return debugsScripts;
  }

  public void debugsScripts(boolean value) {
    debugsScripts = value;
  }

  /** Whether the client has sent READONLY, which lets a cluster replica serve its reads. */
  public boolean readsFromReplica() {
    return readsFromReplica;
  }

  public void readsFromReplica(boolean value) {
    readsFromReplica = value;
  }

  /** Whether ASKING preceded the client's current script or transaction. */
  public boolean wasAsking() {
    return wasAsking;
  }

  public void wasAsking(boolean value) {
    wasAsking = value;
  }

  /** Whether the client has sent {@code CLIENT CAPA redirect}. */
  public boolean understandsRedirects() {
    return understandsRedirects;
  }

  public void understandRedirects() {
    understandsRedirects = true;
  }

  /** CLIENT SETINFO LIB-NAME; empty if it was not sent. */
  public String libraryName() {
    return libraryName;
  }

  public void libraryName(String value) {
    libraryName = value;
  }

  /** CLIENT SETINFO LIB-VER; empty if it was not sent. */
  public String libraryVersion() {
    return libraryVersion;
  }

  public void libraryVersion(String value) {
    libraryVersion = value;
  }

  /**
   * When the running command first ran, if it is replayed from an AOF that records this; otherwise
   * {@code nowMillis}.
   */
  public long writtenMillis(long nowMillis) {
    return writeTimes.applyAsLong(nowMillis);
  }

  /** The function behind {@link #writtenMillis}. */
  public LongUnaryOperator writeTimes() {
    return writeTimes;
  }

  /** Sets the function behind {@link #writtenMillis}. */
  public void writeTimes(LongUnaryOperator value) {
    writeTimes = value;
  }
}
