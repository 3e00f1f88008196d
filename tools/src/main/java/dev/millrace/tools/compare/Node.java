package dev.millrace.tools.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.engine.client.Reply;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.Session;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * One server's connection. It pipelines the reads of many keys, and the handler of a reply may
 * queue further reads.
 *
 * <p>Owned by: one thread.
 */
final class Node {
  /** Fits the sockets' buffers, so sending ends even if the server waits for us to read. */
  private static final int REQUEST_BYTES_MAX = 32 << 10;

  private static final int ARGUMENT_FRAME_BYTES = 8;

  /** Bounds what the server has to buffer for us. */
  private static final long REPLY_BYTES_MAX = 16 << 20;

  /** A command, and the expected size of its reply. An error becomes the reading's failure. */
  record Read(Reading reading, List<String> command, long replyBytes, Consumer<Answer> handler) {}

  final Address address;
  final Session session;
  final boolean replicatesTtls;
  final boolean hasExpiryTimes;
  final boolean hasFieldExpiries;
  private final Queue<Read> queued = new ArrayDeque<>();

  Node(Session session) throws IOException {
    this.address = session.address();
    this.session = session;
    // Both may be refused. One lets a cluster's replica reply, the other keeps LRU and LFU data.
    configureIfAllowed("READONLY");
    configureIfAllowed("CLIENT", "NO-TOUCH", "ON");
    replicatesTtls = session.server().isBeforeRedis7();
    hasExpiryTimes = knows("PEXPIRETIME", "key");
    hasFieldExpiries = knows("HPEXPIRETIME", "key", "FIELDS", "1", "field");
  }

  private void configureIfAllowed(String... command) throws IOException {
    try {
      session.configure(command);
    } catch (ErrorReply _) {
      // The comparison works without it.
    }
  }

  private boolean knows(String... command) throws IOException {
    return !(session.connection().request(command) instanceof Reply.Failure error
        && error.text().contains("unknown command"));
  }

  /** Runs a command that must succeed. */
  Answer call(String... command) throws IOException {
    Reply reply = session.connection().request(command);
    if (reply instanceof Reply.Failure error) {
      throw new IOException(address + " refused " + command[0] + ": " + error.text());
    }
    return new Answer(reply);
  }

  void queue(Read read) {
    queued.add(read);
  }

  /** Runs the queued reads, and those that follow from them. */
  void drain() throws IOException {
    while (!queued.isEmpty()) {
      RespConnection connection = session.connection();
      for (Read read : sendSome(connection)) {
        Reply reply = connection.next();
        if (reply instanceof Reply.Failure error) {
          read.reading.failure =
              address + " refused " + read.command.getFirst() + ": " + error.text();
          continue;
        }
        try {
          read.handler.accept(new Answer(reply));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
          // Usually the key was deleted or replaced between two reads.
          read.reading.failure =
              address + " sent an unexpected reply to " + read.command.getFirst();
        }
      }
    }
  }

  private List<Read> sendSome(RespConnection connection) throws IOException {
    List<Read> sent = new ArrayList<>();
    long requestBytes = 0;
    long replyBytes = 0;
    while (!queued.isEmpty()) {
      Read next = queued.element();
      replyBytes += next.replyBytes;
      for (String argument : next.command) {
        requestBytes += argument.length() + ARGUMENT_FRAME_BYTES;
      }
      if (!sent.isEmpty() && (requestBytes > REQUEST_BYTES_MAX || replyBytes > REPLY_BYTES_MAX)) {
        break;
      }
      connection.requests().command(ISO_8859_1, next.command);
      sent.add(queued.remove());
    }
    connection.flush();
    return sent;
  }
}
