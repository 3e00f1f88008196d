package dev.millrace.engine.net;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.net.TlsBuffers.Buffer;
import dev.millrace.engine.net.transport.Endpoint;
import dev.millrace.engine.net.transport.Spans;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * One connection's {@link SSLEngine}, with its undecrypted input records and unsent output records.
 *
 * <p>Owned by: the event loop, except between {@link #beginStep} and {@link #endStep}. A handshake
 * thread owns this object then, and the loop may only call {@link #append} and {@link #inputBytes}.
 */
final class TlsRecords {
  /**
   * Maximum plaintext encrypted at a time. The rest stays in the reply buffers, where it counts
   * toward the output limits (law L7).
   */
  private static final int WINDOW_BYTES = 64 * 1024;

  private static final int PLAINTEXT_BYTES_MAX = 16 * 1024;

  private final Supplier<SSLEngine> engines;
  private final TlsBuffers buffers;
  private final ByteBuffer empty = ByteBuffer.allocate(0);
  private @Nullable SSLEngine engine;
  private @Nullable Buffer input;
  private @Nullable Buffer output;

  /**
   * The handshake thread reads {@link #input} only up to this position, because the event loop may
   * be appending after it.
   */
  private int stepEnd;

  TlsRecords(Supplier<SSLEngine> engines, TlsBuffers buffers) {
    this.engines = engines;
    this.buffers = buffers;
  }

  /** Returns the engine, creating it on first use so that a queued handshake costs little. */
  private SSLEngine engine() {
    if (engine == null) {
      engine = engines.get();
    }
    return engine;
  }

  /** Buffers bytes received from the socket. */
  void append(long address, int bytes) throws SSLException {
    if (input == null) {
      input = buffers.take();
    }
    if (bytes > Buffer.BYTES - input.end) {
      throw new SSLException("the peer sent too much during the handshake");
    }
    Memory.copy(address, input.address() + input.end, bytes);
    input.end += bytes;
  }

  /** The number of buffered input bytes. */
  int inputBytes() {
    return input == null ? 0 : input.end;
  }

  /** Prepares {@link #step}. Requires pending input and no pending output. */
  void beginStep() {
    stepEnd = inputBytes();
    output = buffers.take();
  }

  /**
   * Advances the handshake as far as the input allows. Runs on a handshake thread.
   *
   * @param scratch a plaintext buffer; the engine requires one even during the handshake
   * @return whether the handshake is complete
   */
  boolean step(Buffer scratch) throws SSLException {
    boolean progressed = false;
    while (true) {
      // BoringSSL needs one extra unwrap() call to report that the handshake has finished. So
      // follow each call that made progress with an extra call. Pass no input to the extra call,
      // because a handshake step must not decrypt the client's first request.
      SSLEngineResult result = unwrap(progressed ? 0 : stepEnd, scratch);
      if (result.getStatus() == Status.CLOSED) {
        throw new SSLException(HandshakeFailures.HUNG_UP);
      }
      if (result.bytesProduced() > 0) {
        throw new SSLException("the peer sent data before the end of the handshake");
      }
      HandshakeStatus before = result.getHandshakeStatus();
      HandshakeStatus after = respond(before);
      if (after == HandshakeStatus.FINISHED) {
        CloseNotify.keepOutputOpen(engine());
        return true;
      }
      boolean idle = result.bytesConsumed() == 0 && after == before;
      if (idle && !progressed) {
        return false;
      }
      progressed = !idle;
    }
  }

  /** Returns ownership of the buffers to the event loop after a handshake step. */
  void endStep() {
    compactInput();
    sent(0);
  }

  /** Delivers the plaintext of all complete records; returns false once the peer has closed. */
  boolean decrypt(Endpoint to) throws SSLException {
    Buffer plaintext = buffers.decrypted;
    boolean open = true;
    boolean progress = true;
    while (open && progress && input != null && input.length() > 0) {
      if (CloseNotify.isAlert(Memory.getByte(input.address() + input.start))) {
        input.start = input.end;
        open = false;
        break;
      }
      SSLEngineResult result = unwrap(input.end, plaintext);
      open =
          result.getStatus() != Status.CLOSED
              && (result.bytesProduced() > 0 || !CloseNotify.wasReceived(engine()));
      // The record may have been a TLS key update or renegotiation, so let the engine respond to
      // it.
      HandshakeStatus status = result.getHandshakeStatus();
      progress = (open && respond(status) != status) || result.bytesConsumed() > 0;
      if (result.bytesProduced() > 0) {
        to.received(plaintext.address(), result.bytesProduced());
      }
    }
    compactInput();
    return open;
  }

  private SSLEngineResult unwrap(int end, Buffer plaintext) throws SSLException {
    Buffer from = Objects.requireNonNull(input);
    SSLEngineResult result =
        engine()
            .unwrap(
                from.view(from.start, Math.max(from.start, end)), plaintext.view(0, Buffer.BYTES));
    from.start += result.bytesConsumed();
    return result;
  }

  private void compactInput() {
    if (input != null && input.length() == 0) {
      buffers.release(input);
      input = null;
    } else if (input != null && input.start > 0) {
      Memory.copy(input.address() + input.start, input.address(), input.length());
      input.end = input.length();
      input.start = 0;
    }
  }

  /**
   * Handles NEED_TASK and NEED_WRAP until the engine needs input or is done. Returns the final
   * status.
   */
  private HandshakeStatus respond(HandshakeStatus initial) throws SSLException {
    HandshakeStatus status = initial;
    while (status == HandshakeStatus.NEED_TASK || status == HandshakeStatus.NEED_WRAP) {
      if (status == HandshakeStatus.NEED_TASK) {
        Runnable task = engine().getDelegatedTask();
        if (task != null) {
          task.run();
        }
        status = engine().getHandshakeStatus();
      } else {
        SSLEngineResult result = wrap(empty);
        if (result.getStatus() != Status.OK) {
          throw new SSLException("cannot answer the peer's TLS message: " + result.getStatus());
        }
        status = result.getHandshakeStatus();
      }
    }
    return status;
  }

  private SSLEngineResult wrap(ByteBuffer plaintext) throws SSLException {
    if (output == null) {
      output = buffers.take();
    }
    SSLEngineResult result = engine().wrap(plaintext, output.view(output.end, Buffer.BYTES));
    output.end += result.bytesProduced();
    return result;
  }

  /**
   * Encrypts up to {@link #WINDOW_BYTES} of the endpoint's unsent bytes. Returns the number of
   * bytes consumed.
   */
  int encrypt(Endpoint from) throws SSLException {
    Spans spans = buffers.unencrypted;
    spans.clear();
    from.unsent(spans);
    Buffer plaintext = buffers.toEncrypt;
    int done = 0;
    while (done < Math.min(spans.bytes(), WINDOW_BYTES)) {
      int bytes = spans.copy(done, plaintext.address(), PLAINTEXT_BYTES_MAX);
      SSLEngineResult result = wrap(plaintext.view(0, bytes));
      if (result.getStatus() == Status.CLOSED) {
        throw new SSLException("the TLS session is closed");
      }
      if (result.bytesConsumed() == 0) {
        // The engine must first send or receive a TLS protocol message.
        break;
      }
      done += result.bytesConsumed();
    }
    return done;
  }

  /**
   * Queues the TLS alert that ends the session: an error alert after a failure, otherwise
   * close_notify.
   */
  void closeOutbound() {
    if (engine == null) {
      return;
    }
    engine.closeOutbound();
    try {
      wrap(empty);
    } catch (SSLException e) {
      // Ignored: the peer sees the socket close.
    }
  }

  boolean hasOutput() {
    return output != null && output.length() > 0;
  }

  void listOutput(Spans into) {
    if (output != null) {
      into.add(output.address() + output.start, output.length());
    }
  }

  /** Releases output bytes that were written to the socket. */
  void sent(int bytes) {
    if (output != null) {
      output.start += bytes;
      if (output.length() == 0) {
        buffers.release(output);
        output = null;
      }
    }
  }

  /** Frees the buffers and the engine's native memory. */
  void release() {
    if (input != null) {
      buffers.release(input);
      input = null;
    }
    if (output != null) {
      buffers.release(output);
      output = null;
    }
    ReferenceCountUtil.release(engine);
  }
}
