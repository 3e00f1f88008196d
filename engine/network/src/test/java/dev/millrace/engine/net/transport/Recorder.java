package dev.millrace.engine.net.transport;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.io.ByteArrayOutputStream;

/**
 * A test {@link Endpoint} that records the bytes and events of its {@link Link}. It can also send
 * data in fixed-size chunks.
 */
final class Recorder implements Endpoint {
  final Link link;
  final ByteArrayOutputStream received = new ByteArrayOutputStream();
  boolean hungUp;
  boolean inputEnded;
  int closeCalls;
  private Region output = new Region(1);
  private int outputBytes;
  private int sentBytes;
  private int rangeBytes;

  Recorder(Link link) {
    this.link = link;
  }

  /** Sends the bytes. The previous send must have completed. */
  void send(byte[] bytes, int chunkBytes) {
    output.close();
    output = new Region(bytes.length);
    Memory.put(output.address(), bytes, 0, bytes.length);
    outputBytes = bytes.length;
    sentBytes = 0;
    rangeBytes = chunkBytes;
    link.send();
  }

  boolean hasSentAll() {
    return sentBytes == outputBytes;
  }

  @Override
  public void received(long address, int bytes) {
    received.writeBytes(Memory.bytes(address, bytes));
  }

  @Override
  public void hungUp() {
    hungUp = true;
  }

  @Override
  public void inputEnded() {
    inputEnded = true;
  }

  @Override
  public void unsent(Spans into) {
    int at = sentBytes;
    while (at < outputBytes
        && into.add(output.address() + at, Math.min(rangeBytes, outputBytes - at))) {
      at += rangeBytes;
    }
  }

  @Override
  public void sent(long bytes) {
    sentBytes += (int) bytes;
  }

  @Override
  public void closed() {
    closeCalls++;
    output.close();
  }
}
