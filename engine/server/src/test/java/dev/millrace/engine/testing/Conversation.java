package dev.millrace.engine.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Runs several clients against both Millrace and redis-server. After each command, the replies and
 * push messages of every client must be byte-identical on both servers, except for client IDs and
 * for the timestamps and addresses in MONITOR lines.
 *
 * <p>After each command, every client sends a PING, whose reply marks the end of that client's
 * pending messages. Inside MULTI the PING would be queued, so the comparison waits until the
 * transaction ends. A blocked client ({@link #sendBlocking}) is polled with CLIENT LIST instead,
 * and compared once it is unblocked.
 *
 * <p>Owned by: the test's thread.
 */
public final class Conversation implements AutoCloseable {
  private final InProcessServer ours;
  private final RealRedis real;
  private final List<ClientPair> pairs = new ArrayList<>();
  private int fences;

  private static final class ClientPair {
    final RespClient ours;
    final RespClient real;
    boolean inMulti;
    final String ourId;
    final String realId;
    boolean silent;
    boolean closed;
    boolean blocked;

    ClientPair(RespClient ours, RespClient real) {
      this.ours = ours;
      this.real = real;
      this.ourId = ours.text("CLIENT", "ID");
      this.realId = real.text("CLIENT", "ID");
    }
  }

  /**
   * Starts Millrace and redis-server with the same directives, and opens {@code clients}
   * connections to each.
   */
  public Conversation(Path directory, int clients, String... directives) {
    List<String> theirs = new ArrayList<>(List.of("--enable-debug-command", "yes"));
    theirs.addAll(Arrays.asList(directives));
    real = RealRedis.start(theirs.toArray(new String[0]));
    List<String> all = new ArrayList<>(List.of("--appendonly", "no", "--save", ""));
    all.addAll(Arrays.asList(directives));
    ours = InProcessServer.start(directory, all.toArray(new String[0]));
    for (int i = 0; i < clients; i++) {
      connect();
    }
  }

  /** Opens another connection to each server and returns the client's index. */
  public int connect() {
    pairs.add(new ClientPair(RespClient.connect(ours.port()), RespClient.connect(real.port())));
    return pairs.size() - 1;
  }

  /** Closes a client's connections and waits until both servers have noticed. */
  public void disconnect(int client) {
    ClientPair pair = pairs.get(client);
    long before = pairs.stream().filter(each -> !each.closed).count();
    pair.ours.close();
    pair.real.close();
    pair.closed = true;
    awaitClients(ours, before);
    awaitClients(real, before);
  }

  private static void awaitClients(Peer peer, long before) {
    // Wait until CLIENT LIST no longer shows the closed connection. The expected count is "before"
    // rather than "before - 1", because the list also includes this polling connection.
    for (int i = 0; i < 10_000; i++) {
      if (peer.client().text("CLIENT", "LIST").split("\n").length <= before) {
        return;
      }
    }
    throw new IllegalStateException("the server does not notice that a client is gone");
  }

  /** The Millrace server, for commands that are not compared. */
  public InProcessServer ours() {
    return ours;
  }

  /** The redis-server that Millrace is compared with. */
  public RealRedis real() {
    return real;
  }

  /** The client's CLIENT ID on Millrace. */
  public String ourId(int client) {
    return pairs.get(client).ourId;
  }

  /** The client's CLIENT ID on redis-server. */
  public String realId(int client) {
    return pairs.get(client).realId;
  }

  /** A client's connection to Millrace. */
  public RespClient ours(int client) {
    return pairs.get(client).ours;
  }

  /** A client's connection to redis-server. */
  public RespClient real(int client) {
    return pairs.get(client).real;
  }

  /**
   * Runs a script. Each line has a client index, a space, and a command with {@code |} between
   * arguments. An asterisk after the index marks a command that may block.
   */
  public void play(String script) {
    for (String line : script.strip().split("\n")) {
      String trimmed = line.strip();
      int blank = trimmed.indexOf(' ');
      boolean mayBlock = trimmed.charAt(blank - 1) == '*';
      int client = Integer.parseInt(trimmed.substring(0, mayBlock ? blank - 1 : blank));
      Object[] command = trimmed.substring(blank + 1).split("\\|", -1);
      if (mayBlock) {
        sendBlocking(client, command);
      } else {
        call(client, command);
      }
    }
  }

  /** Sends a command that may block. Other clients can run commands in the meantime. */
  public void sendBlocking(int client, Object... command) {
    ClientPair pair = pairs.get(client);
    pair.ours.send(command);
    pair.real.send(command);
    awaitDone(pair.ours, ours, pair.ourId);
    awaitDone(pair.real, real, pair.realId);
    pair.blocked = true;
    compareBlocked(client + " " + Arrays.toString(command));
  }

  /** Whether the client is blocked on both servers. */
  public boolean blocked(int client) {
    return pairs.get(client).blocked;
  }

  /** Waits until the client's blocking command has timed out on both servers. */
  public void awaitTimeout(int client) {
    ClientPair pair = pairs.get(client);
    while (isBlocked(ours, pair.ourId) || isBlocked(real, pair.realId)) {
      Thread.onSpinWait();
    }
    compareBlocked("the end of " + client + "'s wait");
  }

  private static void awaitDone(RespClient client, Peer peer, String id) {
    while (!client.hasInput() && !isBlocked(peer, id)) {
      Thread.onSpinWait();
    }
  }

  private static boolean isBlocked(Peer peer, String id) {
    String line = peer.client().text("CLIENT", "LIST", "ID", id);
    return line.matches("(?s).* flags=[a-zA-Z]*b[a-zA-Z]* .*");
  }

  private void compareBlocked(String after) {
    for (int i = 0; i < pairs.size(); i++) {
      ClientPair each = pairs.get(i);
      if (each.blocked && !each.closed) {
        boolean our = isBlocked(ours, each.ourId);
        boolean their = isBlocked(real, each.realId);
        assertThat(our).as("client %d waits after %s", i, after).isEqualTo(their);
        if (!our) {
          each.blocked = false;
          String fence = "fence-" + fences++;
          String got = upTo(each.ours, fence);
          assertThat(normalize(got))
              .as("client %d after %s", i, after)
              .isEqualTo(normalize(upTo(each.real, fence)));
        }
      }
    }
  }

  /**
   * Sends a command to both servers and compares the output of all clients.
   *
   * @return Millrace's reply and any other messages it sent to this client
   */
  public String call(int client, Object... command) {
    ClientPair pair = pairs.get(client);
    String name = command[0].toString().toUpperCase(Locale.ROOT);
    boolean wasSilent = pair.silent;
    pair.silent = silenceAfter(pair, name, command);
    pair.ours.send(command);
    pair.real.send(command);
    StringBuilder our = new StringBuilder();
    StringBuilder their = new StringBuilder();
    if (!wasSilent && !pair.silent) {
      our.append(readReply(pair.ours, pair.inMulti));
      their.append(readReply(pair.real, pair.inMulti));
    }
    if (name.equals("MULTI") && their.toString().contains("+OK")) {
      pair.inMulti = true;
    } else if (name.equals("EXEC") || name.equals("DISCARD") || name.equals("RESET")) {
      pair.inMulti = false;
    }
    String description = client + " " + Arrays.toString(command);
    // Compare each client's output on the two servers. Start with the client that sent the command,
    // so that a failure reports the cause of a mismatch rather than a side effect.
    for (int next = 0; next < pairs.size(); next++) {
      int i = (client + next) % pairs.size();
      ClientPair each = pairs.get(i);
      if (!each.inMulti && !each.silent && !each.closed && !each.blocked) {
        String fence = "fence-" + fences++;
        String before = each == pair ? our.toString() : "";
        String beforeTheirs = each == pair ? their.toString() : "";
        String got = before + upTo(each.ours, fence);
        String wanted = beforeTheirs + upTo(each.real, fence);
        if (each == pair) {
          our.append(got.substring(before.length()));
        }
        assertThat(normalize(got))
            .as("client %d after %s", i, description)
            .isEqualTo(normalize(wanted));
      } else if (each == pair) {
        assertThat(normalize(our.toString()))
            .as(description)
            .isEqualTo(normalize(their.toString()));
      }
    }
    compareBlocked(description);
    return our.toString();
  }

  /**
   * Reads the reply to a command, which ensures that the command has run. Inside MULTI, also reads
   * any push messages that precede the reply.
   */
  private static String readReply(RespClient client, boolean inMulti) {
    StringBuilder all = new StringBuilder();
    String next;
    do {
      next = client.readWire();
      all.append(next);
    } while (inMulti && next.startsWith(">"));
    return all.toString();
  }

  private static boolean silenceAfter(ClientPair pair, String name, Object[] command) {
    if (name.equals("CLIENT") && command[1].toString().equalsIgnoreCase("REPLY")) {
      return command[2].toString().equalsIgnoreCase("OFF");
    }
    return pair.silent && !name.equals("RESET");
  }

  private static String upTo(RespClient client, String fence) {
    client.send("PING", fence);
    StringBuilder before = new StringBuilder();
    while (true) {
      String next = client.readWire();
      // An unauthenticated client gets NOAUTH instead of the PING reply.
      boolean isReply = next.contains(fence) && !next.startsWith("+1");
      if (isReply || next.startsWith("-NOAUTH")) {
        return before.toString();
      }
      before.append(next);
    }
  }

  private static String normalize(String wire) {
    return wire.replaceAll("\\+\\d+\\.\\d{6} \\[(\\d+) [^\\]]*\\]", "+T [$1 A]")
        .replaceAll("\"fence-\\d+\"", "F")
        .replaceAll("(tracking-redir-broken\r\n):\\d+", "$1")
        .replaceAll("\\$2\r\nid\r\n:\\d+", "ID");
  }

  @Override
  public void close() {
    for (ClientPair pair : pairs) {
      pair.ours.close();
      pair.real.close();
    }
    real.close();
    ours.close();
  }
}
