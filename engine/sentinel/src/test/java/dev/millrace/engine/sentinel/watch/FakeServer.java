package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A fake Redis server or peer Sentinel. */
final class FakeServer {
  final String ip;
  final int port;
  final List<FakeConnection> connections = new ArrayList<>();

  /** All commands received, except PING and INFO. */
  final List<String> received = new ArrayList<>();

  /** Reply overrides, by command name. */
  final Map<String, Function<List<String>, Reply>> replyOverrides = new HashMap<>();

  /** The callbacks of the FAILOVER commands that got no reply. */
  final List<Consumer<Reply>> withheld = new ArrayList<>();

  boolean isUp = true;
  boolean isSilent;
  String runId;
  String masterHost = "";
  int masterPort;
  boolean isLinkUp = true;
  long offset = 1_000;
  String replicationId = "a".repeat(40);
  String extraInfo = "";

  /** The names and values in the reply of a Sentinel to SENTINEL MASTER. */
  List<String> masterFields = List.of();

  final List<FakeServer> replicas = new ArrayList<>();

  FakeServer(String ip, int port) {
    this.ip = ip;
    this.port = port;
    this.runId = String.format("%40s", ip.replace(".", "") + port).replace(' ', '0');
  }

  /** Makes this server a replica of {@code master}, and adds it to that master's INFO. */
  FakeServer follow(FakeServer master) {
    masterHost = master.ip;
    masterPort = master.port;
    master.replicas.add(this);
    return this;
  }

  void promote() {
    masterHost = "";
  }

  /** Makes the server always send this reply to the named command. */
  void reply(String name, Reply reply) {
    replyOverrides.put(name, arguments -> reply);
  }

  /** Makes this server act as a Sentinel that votes for the first candidate in each epoch. */
  FakeServer actAsSentinel(boolean seesMasterDown) {
    Map<String, String> votes = new HashMap<>();
    replyOverrides.put(
        "SENTINEL",
        arguments -> {
          String candidate = arguments.get(5);
          boolean isVoteRequest = !candidate.equals("*");
          String vote =
              isVoteRequest ? votes.computeIfAbsent(arguments.get(4), epoch -> candidate) : "*";
          return new Reply.Items(
              List.of(
                  new Reply.Number(seesMasterDown ? 1 : 0),
                  new Reply.Text(vote),
                  new Reply.Number(isVoteRequest ? Long.parseLong(arguments.get(4)) : 0)));
        });
    return this;
  }

  /** Simulates the exit of the process. */
  void stop() {
    isUp = false;
    connections.forEach(connection -> connection.disconnect("Connection closed"));
    connections.clear();
  }

  void publish(String message) {
    for (FakeConnection connection : connections) {
      if (connection.isSubscribed) {
        connection.push("message", Hello.CHANNEL, message);
      }
    }
  }

  /** Returns the received commands with this prefix, and clears all recorded commands. */
  List<String> takeReceived(String start) {
    List<String> taken = received.stream().filter(one -> one.startsWith(start)).toList();
    received.clear();
    return taken;
  }

  @Nullable Reply reply(FakeConnection from, List<String> arguments) {
    String command = String.join(" ", arguments);
    String name = arguments.getFirst();
    if (!isUp || isSilent) {
      return null;
    }
    if (command.startsWith("SENTINEL master ")) {
      return new Reply.Items(masterFields.stream().<Reply>map(Reply.Text::new).toList());
    }
    if (!name.equals("PING") && !name.equals("INFO")) {
      received.add(command);
    }
    if (replyOverrides.containsKey(name)) {
      return replyOverrides.get(name).apply(arguments);
    }
    switch (name) {
      case "PING" -> {
        return new Reply.Status("PONG");
      }
      case "INFO" -> {
        return new Reply.Text(info());
      }
      case "SUBSCRIBE" -> {
        from.isSubscribed = true;
        from.push("subscribe", arguments.get(1), "1");
        return null;
      }
      case "PUBLISH" -> publish(arguments.get(2));
      default -> {}
    }
    return new Reply.Status("OK");
  }

  String info() {
    StringBuilder info = new StringBuilder("# Server\r\nrun_id:" + runId + "\r\n");
    if (masterHost.isEmpty()) {
      info.append("role:master\r\n");
      for (int i = 0; i < replicas.size(); i++) {
        FakeServer replica = replicas.get(i);
        String address = "ip=" + replica.ip + ",port=" + replica.port;
        info.append("slave" + i + ":" + address + ",state=online,offset=1,lag=0\r\n");
      }
    } else {
      info.append("role:slave\r\nmaster_host:" + masterHost + "\r\n");
      info.append("master_port:" + masterPort + "\r\n");
      info.append("master_link_status:" + (isLinkUp ? "up" : "down") + "\r\n");
      info.append("slave_repl_offset:" + offset + "\r\n");
    }
    info.append("master_replid:" + replicationId + "\r\nmaster_repl_offset:" + offset + "\r\n");
    return info.append(extraInfo).toString();
  }
}
