package dev.millrace.engine.tls;

import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;

/** A client SSLEngine and a server SSLEngine, connected through direct buffers. */
final class Conversation implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 * 1024;

  final Side client;
  final Side server;

  /** One SSLEngine with its pending output and received data. */
  static final class Side {
    final SSLEngine engine;
    final ByteArrayOutputStream received = new ByteArrayOutputStream();
    int tasks;
    private final ByteBuffer incoming = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer plain = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private ByteBuffer unsent = ByteBuffer.allocateDirect(0);

    private Side(SSLEngine engine) {
      this.engine = engine;
    }

    void send(byte[] bytes) {
      unsent = ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
    }

    /** Runs one unwrap and one wrap, and returns whether there was progress. */
    private boolean step(Side peer) throws SSLException {
      SSLEngineResult read = engine.unwrap(incoming.flip(), plain.clear());
      incoming.compact();
      byte[] bytes = new byte[plain.flip().remaining()];
      plain.get(bytes);
      received.writeBytes(bytes);
      int tasksBefore = tasks;
      for (Runnable task; (task = engine.getDelegatedTask()) != null; tasks++) {
        task.run();
      }
      SSLEngineResult written = engine.wrap(unsent, peer.incoming);
      return read.bytesConsumed() > 0 || written.bytesProduced() > 0 || tasks > tasksBefore;
    }
  }

  Conversation(SSLEngine client, SSLEngine server) {
    client.setUseClientMode(true);
    this.client = new Side(client);
    this.server = new Side(server);
  }

  /** Runs both sides until neither has anything left to do. */
  void settle() throws SSLException {
    boolean busy = true;
    while (busy) {
      busy = client.step(server);
      // Step the server twice, because BoringSSL first produces a TLS alert and only then throws.
      busy |= server.step(client);
      busy |= server.step(client);
    }
  }

  @Override
  public void close() {
    ReferenceCountUtil.release(server.engine);
  }
}
