package dev.millrace.bench.load;

import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Writer;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/** Requests that are encoded in advance, so that sending them takes little CPU time. */
public record RequestFile(Path path, long commands) {
  private static final int BUFFER_BYTES = 1 << 17;
  private static final int REPLY_TIMEOUT_MILLIS = 60_000;

  /** Writes a file of items, each of which is {@code commandsEach} encoded commands. */
  public static RequestFile write(Path path, long items, int commandsEach, Supplier<String> item)
      throws IOException {
    try (Writer out = Files.newBufferedWriter(path, StandardCharsets.ISO_8859_1)) {
      for (long i = 0; i < items; i++) {
        out.write(item.get());
      }
    }
    // The kernel would otherwise write the file back during a measurement.
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      file.force(false);
    }
    return new RequestFile(path, items * commandsEach);
  }

  /** Sends the file as one pipeline, and waits for all replies. Throws on an error reply. */
  public void sendTo(int port) throws IOException {
    try (ExecutorService sender = Executors.newSingleThreadExecutor();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), port)) {
      server.setSoTimeout(REPLY_TIMEOUT_MILLIS);
      // If sending fails, replies are missing, so receiving fails too.
      var _ =
          sender.submit(() -> {
            OutputStream out = new BufferedOutputStream(server.getOutputStream(), BUFFER_BYTES);
            Files.copy(path, out);
            out.flush();
            return null;
          });
      receive(server.getInputStream());
    }
  }

  private void receive(InputStream in) throws IOException {
    ReplyCounter counter = new ReplyCounter();
    byte[] buffer = new byte[BUFFER_BYTES];
    for (long replies = 0; replies < commands; ) {
      int bytes = in.read(buffer);
      if (bytes < 0) {
        throw new EOFException("the server closed the connection");
      }
      replies += counter.count(ByteBuffer.wrap(buffer, 0, bytes));
    }
  }
}
