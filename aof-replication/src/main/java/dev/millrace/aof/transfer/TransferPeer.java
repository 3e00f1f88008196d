package dev.millrace.aof.transfer;

/** The receiver of files, as a {@link TransferSocket} sees it. Called on any thread. */
public interface TransferPeer {
  /** Whether the replica goes before those that catch up. */
  boolean hasPriority();

  long bytesReceived();

  boolean isClosed();
}
