package dev.millrace.engine.integration.compatibility;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A random pipeline of commands, generated from a seed. This record also defines how the client
 * reads the replies and how it disconnects.
 *
 * <p>Each write is a transaction that also increments {@link #STEPS_KEY}, so a test can tell how
 * many writes the server has run.
 *
 * @param index selects the size of the pipeline and the kind of disconnect. There are four of each,
 *     so the values 0 to 15 cover every combination.
 * @param writesMax the maximum number of writes in the pipeline
 */
record SeededPipeline(long seed, int index, int writesMax) {
  static final String STEPS_KEY = "steps";

  /** The first {@code index} that selects the largest pipeline size. Indexes 12 to 15 all do. */
  static final int FIRST_LARGE = 12;

  /**
   * Pipelines come in four sizes. These are their maximum lengths, in steps: a step is one read or
   * one write. The largest pipelines overflow both the server's reply buffer and the socket buffers
   * that carry the requests.
   */
  private static final int[] STEPS_MAX = {3, 100, 2_000, 24_000};

  private static final String BIG_KEY = "k".repeat(2_000);
  private static final int TIMEOUT_MILLIS = 60_000;

  enum Ending {
    QUIT,
    PROTOCOL_ERROR,
    HALF_CLOSE,
    RESET
  }

  private enum Reading {
    AFTER_WRITING,
    MEANWHILE,
    SLOWLY_MEANWHILE
  }

  /** A summary of the received replies: their total length and a hash. */
  record Received(long bytes, long hash) {
    Received followedBy(String text) {
      return followedBy(text.getBytes(StandardCharsets.US_ASCII), text.length());
    }

    private Received followedBy(byte[] more, int length) {
      long next = hash;
      for (int i = 0; i < length; i++) {
        next = 31 * next + more[i];
      }
      return new Received(bytes + length, next);
    }
  }

  SeededPipeline(long seed, int index) {
    this(seed, index, Integer.MAX_VALUE);
  }

  /** Returns the same pipeline, limited to the given number of writes. */
  SeededPipeline firstSteps(int writes) {
    return new SeededPipeline(seed, index, writes);
  }

  Ending ending() {
    return Ending.values()[index % Ending.values().length];
  }

  private int stepsMax() {
    return STEPS_MAX[index / Ending.values().length % STEPS_MAX.length];
  }

  /**
   * Sends the pipeline, and reads replies until the server closes the connection. With {@link
   * Ending#RESET}, returns without reading any reply.
   */
  Received run(Socket socket, Ending ending) throws Exception {
    socket.setSoTimeout(TIMEOUT_MILLIS);
    SplittableRandom random = new SplittableRandom(seed + index);
    // For the largest pipeline size, usually send all requests before reading any reply, as
    // redis-py does.
    Reading reading =
        index >= FIRST_LARGE && random.nextInt(4) > 0
            ? Reading.AFTER_WRITING
            : Reading.values()[random.nextInt(Reading.values().length)];
    FutureTask<Boolean> writing =
        new FutureTask<>(() -> {
          write(socket, random, ending);
          return true;
        });
    Thread.ofPlatform().daemon().start(writing);
    if (reading == Reading.AFTER_WRITING || ending == Ending.RESET) {
      writing.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }
    if (ending == Ending.RESET) {
      socket.setSoLinger(true, 0);
      return new Received(0, 0);
    }
    Received received = read(socket.getInputStream(), reading == Reading.SLOWLY_MEANWHILE);
    writing.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    return received;
  }

  private static Received read(InputStream in, boolean slowly) throws IOException {
    Received received = new Received(0, 0);
    byte[] buffer = new byte[64 * 1024];
    for (int reads = 0, length = in.read(buffer); length >= 0; reads++, length = in.read(buffer)) {
      received = received.followedBy(buffer, length);
      if (slowly && reads < 100) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
      }
    }
    return received;
  }

  private void write(Socket socket, SplittableRandom random, Ending ending) throws IOException {
    OutputStream out =
        new BufferedOutputStream(socket.getOutputStream(), random.nextInt(1_000, 100_000));
    int steps = random.nextInt(stepsMax() * 7 / 8, stepsMax() + 1);
    // Use BLPOP only in a pipeline that ends with QUIT. Otherwise Millrace and Redis could reply
    // differently. A half-close or a connection reset cancels a blocked command. Also, Redis 8.8
    // does not report a protocol error that arrives together with a blocking command.
    boolean mayBlock = ending() == Ending.QUIT;
    int writes = 0;
    for (int step = 0; step < steps; step++) {
      int kind = step == 0 ? 0 : random.nextInt(100);
      if (kind < 10) {
        if (writes == writesMax) {
          break;
        }
        writes++;
        writeStep(out, step, random);
      } else if (step == steps / 2) {
        send(out, mayBlock ? new String[] {"BLPOP", "none", "0.05"} : new String[] {"SAVE"});
      } else {
        readStep(out, kind, random);
      }
    }
    switch (ending) {
      case QUIT -> send(out, "QUIT");
      case PROTOCOL_ERROR -> out.write(ascii("*1\r\n$x\r\n"));
      case HALF_CLOSE, RESET -> out.write(ascii(random.nextBoolean() ? "" : "*2\r\n$3\r\nDEL"));
    }
    out.flush();
    if (ending == Ending.HALF_CLOSE) {
      socket.shutdownOutput();
    }
  }

  private static void writeStep(OutputStream out, int step, SplittableRandom random)
      throws IOException {
    send(out, "MULTI");
    if (step == 0) {
      send(out, "SET", BIG_KEY, text(random, 8_000));
    } else if (random.nextBoolean()) {
      send(out, "RPUSH", "list", Integer.toString(step));
    } else {
      int length = random.nextInt(random.nextInt(500) == 0 ? 1_000_000 : 100);
      send(out, "SET", "key:" + random.nextInt(1000), text(random, length));
    }
    send(out, "INCR", STEPS_KEY);
    send(out, "EXEC");
  }

  private static void readStep(OutputStream out, int kind, SplittableRandom random)
      throws IOException {
    if (kind < 70) {
      send(out, "GET", BIG_KEY);
    } else if (kind < 80) {
      send(out, "MGET", "key:" + random.nextInt(1000), STEPS_KEY, "none");
    } else if (kind < 90) {
      send(out, "ECHO", text(random, random.nextInt(2_000)));
    } else if (kind < 95) {
      out.write(ascii("PING\r\n\r\n"));
    } else {
      send(out, "LPOP", BIG_KEY);
    }
  }

  private static String text(SplittableRandom random, int length) {
    char[] letters = new char[length];
    Arrays.fill(letters, (char) random.nextInt('a', 'z'));
    return new String(letters);
  }

  private static void send(OutputStream out, String... arguments) throws IOException {
    out.write(ascii("*" + arguments.length + "\r\n"));
    for (String argument : arguments) {
      out.write(ascii("$" + argument.length() + "\r\n" + argument + "\r\n"));
    }
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
