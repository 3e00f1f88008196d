package dev.millrace.engine.replication.transfer;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.snapshot.ValkeyRdb;
import java.io.IOException;

/**
 * Sends the RDB of a full sync, or the remainder of an interrupted RDB. Converts the RDB for Valkey
 * or compresses it where needed.
 *
 * <p>Owned by: one transfer thread.
 */
final class BaseTransfer {
  private final Environment environment;
  private final SegmentFile file;
  private final long firstByte;
  private final long fileBytes;
  private final TransferSocket socket;
  private final ReplicationCounters counters;
  private final ValkeyBase forValkey;

  BaseTransfer(
      Environment environment,
      SegmentFile file,
      BaseFile base,
      TransferSocket socket,
      ReplicationCounters counters) {
    this.environment = environment;
    this.file = file;
    this.firstByte = base.position();
    this.fileBytes = base.bytes();
    this.socket = socket;
    this.counters = counters;
    this.forValkey = new ValkeyBase(environment, file, socket);
  }

  /**
   * Sends the RDB uncompressed. For a Valkey replica, first sends the length header, because
   * converting the RDB can change its length. Other replicas have already received that header.
   */
  void sendPlain(boolean toValkey) throws IOException {
    if (toValkey) {
      long converted = forValkey.convertedBytes();
      socket.send("$" + (converted == ValkeyRdb.UNCHANGED ? fileBytes : converted) + "\r\n");
      if (converted != ValkeyRdb.UNCHANGED) {
        convertInto(socket);
        return;
      }
    }
    for (long sent = firstByte; sent < fileBytes; ) {
      long count = socket.sendSome(file, sent, fileBytes - sent);
      counters.sentFromBase(count);
      sent += count;
    }
  }

  /**
   * Sends the RDB compressed. Uses EOF markers, because the compressed length is not known in
   * advance.
   */
  void sendCompressed(boolean toValkey, TransferEncoder encoder) throws IOException {
    boolean converts = toValkey && forValkey.convertedBytes() != ValkeyRdb.UNCHANGED;
    String mark = ReplicationId.random(environment.newRandom()).hex();
    socket.send("$EOF:" + mark + "\r\n");
    encoder.beginBase();
    if (converts) {
      convertInto(encoder::append);
    } else {
      for (long sent = firstByte; sent < fileBytes; ) {
        int count = encoder.append(file, sent, fileBytes - sent);
        counters.sentFromBase(count);
        sent += count;
      }
    }
    encoder.endBase();
    socket.send(mark);
  }

  private void convertInto(Wire wire) throws IOException {
    forValkey.convert((bytes, offset, length) -> {
      wire.send(bytes, offset, length);
      counters.sentFromBase(length);
    });
  }
}
