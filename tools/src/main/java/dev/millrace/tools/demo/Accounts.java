package dev.millrace.tools.demo;

import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A minimal cluster client for the demo's bank accounts. It remembers which node owns each account,
 * follows redirects, and retries while a node is down.
 *
 * <p>Owned by: one thread.
 */
final class Accounts implements AutoCloseable {
  /**
   * The timeout for WAIT. If no replica confirms a deposit in this time, the deposit counts as
   * unacknowledged.
   */
  private static final String WAIT_MILLIS = "100";

  private static final int REPLY_MILLIS_MAX = 5_000;
  private static final int RETRY_MILLIS = 5;
  private static final String MOVED = "MOVED ";

  private final int[] ports;
  private final int[] ownerPorts;
  private final Map<Integer, RespConnection> connections = new HashMap<>();

  /**
   * Creates a client with no routing information yet.
   *
   * @param count the number of accounts
   * @param ports the nodes' ports
   */
  Accounts(int count, int[] ports) {
    this.ports = ports.clone();
    this.ownerPorts = new int[count];
    for (int account = 0; account < count; account++) {
      ownerPorts[account] = ports[0];
    }
  }

  /** A request to the node that owns an account. */
  @FunctionalInterface
  private interface NodeRequest {
    String ask(RespConnection node) throws IOException;
  }

  private String askOwner(int account, NodeRequest request) throws InterruptedException {
    while (true) {
      int port = ownerPorts[account];
      try {
        RespConnection node = connections.get(port);
        if (node == null) {
          node = new RespConnection(port, REPLY_MILLIS_MAX);
          connections.put(port, node);
        }
        return request.ask(node);
      } catch (ErrorReply error) {
        if (error.text().startsWith(MOVED)) {
          String address = error.text();
          ownerPorts[account] = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        } else {
          TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
        }
      } catch (IOException gone) {
        disconnect(port);
        ownerPorts[account] = nextPort(port);
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      }
    }
  }

  private void disconnect(int port) {
    RespConnection gone = connections.remove(port);
    if (gone != null) {
      close(gone);
    }
  }

  /**
   * Returns the port of the next node to try. Any node will do, because it redirects us to the
   * account's owner.
   */
  private int nextPort(int port) {
    for (int i = 0; i < ports.length; i++) {
      if (ports[i] == port) {
        return ports[(i + 1) % ports.length];
      }
    }
    return ports[0];
  }

  private static String balance(int account) {
    return "balance:{" + account + "}";
  }

  /** Stores filler data for an account, so that the migration has something to move. */
  void history(int account, String text) throws InterruptedException {
    String key = "history:{" + account + "}";
    askOwner(account, node -> node.call("SET", key, text));
  }

  /** Increments an account and returns the new balance. */
  long deposit(int account) throws InterruptedException {
    return Long.parseLong(askOwner(account, node -> node.call("INCR", balance(account))));
  }

  /**
   * Sends WAIT and returns whether a replica has acknowledged the last deposit. The caller must
   * pass the account of that deposit, so that WAIT uses the same connection.
   */
  boolean isAcknowledged(int account) {
    RespConnection node = connections.get(ownerPorts[account]);
    try {
      return node != null && Long.parseLong(node.call("WAIT", "1", WAIT_MILLIS)) > 0;
    } catch (IOException gone) {
      disconnect(ownerPorts[account]);
      return false;
    }
  }

  long balanceOf(int account) throws InterruptedException {
    String balance = askOwner(account, node -> node.call("GET", balance(account)));
    return balance.isEmpty() ? 0 : Long.parseLong(balance);
  }

  private static void close(RespConnection connection) {
    try {
      connection.close();
    } catch (IOException e) {
      // The connection is being discarded anyway.
      return;
    }
  }

  @Override
  public void close() {
    connections.values().forEach(Accounts::close);
    connections.clear();
  }
}
