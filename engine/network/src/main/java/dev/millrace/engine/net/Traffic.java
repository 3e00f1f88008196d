package dev.millrace.engine.net;

/**
 * Network traffic totals across all clients.
 *
 * @param bytesRead bytes received
 * @param bytesWritten bytes passed to sockets, excluding those sent by a {@link TakenSocket}
 * @param reads the number of socket reads
 * @param writes the number of socket writes
 */
public record Traffic(long bytesRead, long bytesWritten, long reads, long writes) {
  static final Traffic NONE = new Traffic(0, 0, 0, 0);

  Traffic plus(Traffic more) {
    return new Traffic(
        bytesRead + more.bytesRead,
        bytesWritten + more.bytesWritten,
        reads + more.reads,
        writes + more.writes);
  }

  Traffic minus(Traffic less) {
    return new Traffic(
        bytesRead - less.bytesRead,
        bytesWritten - less.bytesWritten,
        reads - less.reads,
        writes - less.writes);
  }
}
