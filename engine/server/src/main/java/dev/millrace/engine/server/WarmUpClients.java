package dev.millrace.engine.server;

import dev.millrace.engine.client.RequestWriter;
import java.io.EOFException;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * The clients of the {@link WarmUp}. They send the most common commands sequentially, concurrently
 * and pipelined. The variety matters, because JIT-compiled code is deoptimized when it first takes
 * a new branch.
 *
 * <p>Owned by: one thread.
 */
final class WarmUpClients implements AutoCloseable {
  private static final int CLIENTS = 32;
  private static final int REQUESTS = 2048;
  private static final int KEYS = 200;

  /** The digits that make a key new each time that its request is sent. */
  private static final String SERIAL = "@@@@@@";

  /** How far into a request those digits reach. */
  private static final int KEY_END_MAX = 32;

  private static final int PADDING_MAX = 50;
  private static final int PIPELINE_MAX = 100;
  private static final int VALUE_BYTES_MAX = 1500;

  /**
   * Templates of the most frequent requests. {@code #} stands for a random number, {@code @} for a
   * new one, and {@code V} for a value. New keys expire, or fill the server until it evicts.
   */
  private static final List<String> USUAL = List.of("GET s:#", "GET s:#", "SET s:# V");

  private static final List<String> OTHERS =
      List.of(
          "SET s:# V EX 100",
          "SET e:@ V PX 20",
          "SET c:@ V EX 100",
          "DEL s:#",
          "EXISTS s:#",
          "EXPIRE s:# 100",
          "TTL s:#",
          "MGET s:# s:# s:#",
          "INCR n:#",
          "HSET h:# f # g 1700000# v abcdefghijklmnopqrstuvwxyz",
          "EXPIRE h:# 100",
          "HGET h:# f",
          "HGETALL h:#",
          "LPUSH l #",
          "RPOP l",
          "SADD t #",
          "SISMEMBER t #",
          "ZADD z # #",
          "ZINCRBY z 1 m#",
          "ZRANGE z 0 9",
          "XADD x MAXLEN ~ 500 * f # v V",
          "EVAL S 1 r:# 50",
          "PING");

  /** {@code S} in a template: a rate limiter. */
  private static final String SCRIPT =
      "local n = redis.call('INCR', KEYS[1])"
          + " if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n";

  /** The last request of each pipeline. Its reply marks the end of the pipeline's replies. */
  private static final byte[] LAST = encode(List.of("ECHO", "~~~~~~"));

  private static final long LAST_REPLY =
      ByteBuffer.wrap("~~~~~~\r\n".getBytes(StandardCharsets.US_ASCII)).getLong();

  private final SplittableRandom random = new SplittableRandom(1);
  private final List<byte[]> requests = Stream.generate(this::drawRequest).limit(REQUESTS).toList();
  private final List<SocketChannel> sockets = new ArrayList<>();
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(4 * PIPELINE_MAX * VALUE_BYTES_MAX);

  private byte[] drawRequest() {
    List<String> kinds = random.nextInt(3) == 0 ? USUAL : OTHERS;
    List<String> arguments = new ArrayList<>();
    for (String word : kinds.get(random.nextInt(kinds.size())).split(" ", -1)) {
      arguments.add(
          switch (word) {
            case "S" -> SCRIPT;
            case "V" ->
                "v".repeat(1 + random.nextInt(random.nextBoolean() ? 100 : VALUE_BYTES_MAX));
            default -> word.replace("#", drawNumber(word.contains(":"))).replace("@", SERIAL);
          });
    }
    return encode(arguments);
  }

  private String drawNumber(boolean isInKey) {
    int number = random.nextInt(KEYS);
    return (isInKey ? "0".repeat(number % PADDING_MAX) : "") + number;
  }

  private static byte[] encode(List<String> arguments) {
    return RequestWriter.encode(StandardCharsets.US_ASCII, arguments);
  }

  void connect(Path socket) throws IOException {
    while (sockets.size() < CLIENTS) {
      sockets.add(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
    }
  }

  /** Sends about two hundred requests and reads their replies. */
  void sendRound() throws IOException {
    for (int i = 0; i < 3 * CLIENTS; i++) {
      SocketChannel socket = sockets.get(i % CLIENTS);
      send(socket, 1);
      receive(socket);
    }
    List<SocketChannel> some = sockets.subList(0, 1 + random.nextInt(CLIENTS));
    for (SocketChannel socket : some) {
      send(socket, 1);
    }
    for (SocketChannel socket : some) {
      receive(socket);
    }
    List<SocketChannel> pipelining = sockets.subList(0, random.nextInt(50) == 0 ? CLIENTS : 1);
    for (SocketChannel socket : pipelining) {
      send(socket, 2 + random.nextInt(PIPELINE_MAX - 2));
    }
    for (SocketChannel socket : pipelining) {
      buffer.clear();
      do {
        receive(socket);
      } while (buffer.position() < Long.BYTES
          || buffer.getLong(buffer.position() - Long.BYTES) != LAST_REPLY);
    }
  }

  private void send(SocketChannel socket, int count) throws IOException {
    buffer.clear();
    for (int i = 0; i < count; i++) {
      put(requests.get(random.nextInt(REQUESTS)));
    }
    if (count > 1) {
      buffer.put(LAST);
    }
    buffer.flip();
    while (buffer.hasRemaining()) {
      socket.write(buffer);
    }
    buffer.clear();
  }

  private void put(byte[] request) {
    int start = buffer.position();
    buffer.put(request);
    for (int i = 0; i < Math.min(request.length, KEY_END_MAX); i++) {
      if (request[i] == '@') {
        buffer.put(start + i, (byte) ('0' + random.nextInt(10)));
      }
    }
  }

  /** Blocks until some reply bytes arrive, and appends them to the buffer. */
  private void receive(SocketChannel socket) throws IOException {
    if (socket.read(buffer) <= 0) {
      throw new EOFException("the warm-up's server has closed a connection");
    }
  }

  @Override
  public void close() throws IOException {
    for (SocketChannel socket : sockets) {
      socket.close();
    }
  }
}
