package dev.millrace.engine.warmup;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The clients of the warm-up. They send requests sequentially, concurrently and pipelined.
 *
 * <p>Owned by: one thread.
 */
final class WarmUpClients implements AutoCloseable {
  private static final int CLIENTS = 16;
  private static final int PIPELINE_BYTES = 100 << 10;

  /** The last request of each pipeline. Its reply marks the end of the pipeline's replies. */
  private static final byte[] LAST = Templates.encode("ECHO", "~~~~~~");

  private static final long LAST_REPLY =
      ByteBuffer.wrap("~~~~~~\r\n".getBytes(StandardCharsets.US_ASCII)).getLong();

  private static final int REPLICA_MILLIS_MAX = 20_000;
  private static final int MIXED = -1;

  /** Opens a connection to the server. */
  interface Connector {
    Socket connect() throws IOException;
  }

  private record Client(Socket socket, InputStream in, OutputStream out) {}

  private final Connector connector;
  private final SplittableRandom random;
  private final Requests requests;
  private final List<Client> clients = new ArrayList<>();
  private final ByteBuffer buffer = ByteBuffer.allocate(PIPELINE_BYTES + Requests.BYTES_MAX);

  WarmUpClients(Connector connector, Requests requests, SplittableRandom random) {
    this.connector = connector;
    this.requests = requests;
    this.random = random;
  }

  void connect() throws IOException {
    while (clients.size() < CLIENTS) {
      Socket socket = connector.connect();
      clients.add(new Client(socket, socket.getInputStream(), socket.getOutputStream()));
    }
  }

  void loadScripts() throws IOException {
    for (String script : LuaScripts.BY_NAME.values()) {
      run("SCRIPT", "LOAD", script);
    }
    run("FUNCTION", "LOAD", LuaScripts.LIBRARY);
  }

  /** Fails unless a replica comes online. Its TLS certificate may be refused, for example. */
  void awaitReplica() throws IOException {
    Client client = clients.getFirst();
    client.out.write(Templates.encode("WAIT", "1", String.valueOf(REPLICA_MILLIS_MAX)));
    if (receive(client) < 2 || buffer.get(1) != '1') {
      throw new IOException("the temporary replica could not connect");
    }
  }

  /** Replaces the oldest connection. */
  void reconnect() throws IOException {
    clients.removeFirst().socket.close();
    connect();
  }

  /** Runs a command, and ignores its reply. */
  void run(String... command) throws IOException {
    buffer.clear().put(Templates.encode(command)).put(LAST);
    flush(clients.getFirst());
    awaitLast(clients.getFirst());
  }

  /** Sends one request on each of a few connections at once. */
  void sendConcurrently() throws IOException {
    int count = 1 + random.nextInt(random.nextInt(8) == 0 ? CLIENTS : 2);
    for (int i = 0; i < count; i++) {
      send(clients.get(i), MIXED, 1);
    }
    for (int i = 0; i < count; i++) {
      awaitLast(clients.get(i));
    }
  }

  /** Sends a GET or SET by itself, as a client without a pipeline does. */
  void sendAlone() throws IOException {
    sendAlone(clients.get(random.nextInt(CLIENTS)));
  }

  /** Sends so many of those on one connection. */
  void sendInSuccession(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      sendAlone(clients.getFirst());
    }
  }

  private void sendAlone(Client client) throws IOException {
    requests.put(requests.simpleKind(), buffer.clear());
    flush(client);
    // The reply is so short that it arrives in one piece.
    receive(client);
  }

  /** Sends one or two pipelines of up to this many requests, often all of one kind. */
  void sendPipelines(int requestsMax) throws IOException {
    int count = random.nextInt(8) == 0 ? 2 : 1;
    for (int i = 0; i < count; i++) {
      int kind = random.nextBoolean() ? MIXED : requests.anyKind();
      send(clients.get(i), kind, 2 + random.nextInt(requestsMax));
    }
    for (int i = 0; i < count; i++) {
      awaitLast(clients.get(i));
    }
  }

  void sendBulk() throws IOException {
    requests.putBulk(buffer.clear());
    buffer.put(LAST);
    flush(clients.getFirst());
    awaitLast(clients.getFirst());
  }

  private void send(Client client, int kind, int count) throws IOException {
    buffer.clear();
    for (int i = 0; i < count && buffer.position() < PIPELINE_BYTES; i++) {
      requests.put(kind == MIXED ? requests.anyKind() : kind, buffer);
    }
    buffer.put(LAST);
    flush(client);
  }

  private void flush(Client client) throws IOException {
    client.out.write(buffer.array(), 0, buffer.position());
  }

  private void awaitLast(Client client) throws IOException {
    long tail = 0;
    while (tail != LAST_REPLY) {
      int count = receive(client);
      for (int i = Math.max(0, count - Long.BYTES); i < count; i++) {
        tail = tail << Byte.SIZE | (buffer.get(i) & 0xff);
      }
    }
  }

  private int receive(Client client) throws IOException {
    int count = client.in.read(buffer.array());
    if (count < 0) {
      throw new EOFException("the temporary server has closed a connection");
    }
    return count;
  }

  @Override
  public void close() throws IOException {
    for (Client client : clients) {
      client.socket.close();
    }
  }
}
