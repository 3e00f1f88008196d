package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A fake Redis server or peer Sentinel. */
final class FakeServer {
  final String ip;
  final int port;
  final List<FakeConnection> connections = new ArrayList<>();

  /** All commands received, except PING and INFO. */
  final List<String> heard = new ArrayList<>();

  /** Reply overrides, by command name. */
  final Map<String, Function<List<String>, Reply>> answers = new HashMap<>();

  boolean isUp = true;
  boolean isSilent;
  String runId;
  String masterHost = "";
  int masterPort;
  boolean isLinkUp = true;
  long offset = 1_000;
  String history = "a".repeat(40);
  String more = "";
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

  void lead() {
    masterHost = "";
  }

  /** Makes the server always send this reply to the named command. */
  void answer(String word, Reply reply) {
    answers.put(word, words -> reply);
  }

  /** Makes this server act as a Sentinel that votes for the first candidate in each epoch. */
  FakeServer watch(boolean seesMasterDown) {
    Map<String, String> votes = new HashMap<>();
    answers.put(
        "SENTINEL",
        words -> {
          String candidate = words.get(5);
          boolean isAsked = !candidate.equals("*");
          String vote = isAsked ? votes.computeIfAbsent(words.get(4), epoch -> candidate) : "*";
          return new Reply.Items(
              List.of(
                  new Reply.Number(seesMasterDown ? 1 : 0),
                  new Reply.Text(vote),
                  new Reply.Number(isAsked ? Long.parseLong(words.get(4)) : 0)));
        });
    return this;
  }

  /** Simulates the exit of the process. */
  void stop() {
    isUp = false;
    connections.forEach(connection -> connection.lose("Connection closed"));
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
  List<String> takeHeard(String start) {
    List<String> taken = heard.stream().filter(one -> one.startsWith(start)).toList();
    heard.clear();
    return taken;
  }

  @Nullable Reply answer(FakeConnection from, List<String> words) {
    String command = String.join(" ", words);
    String word = words.getFirst();
    if (!isUp || isSilent) {
      return null;
    }
    if (!word.equals("PING") && !word.equals("INFO")) {
      heard.add(command);
    }
    if (answers.containsKey(word)) {
      return answers.get(word).apply(words);
    }
    switch (word) {
      case "PING" -> {
        return new Reply.Status("PONG");
      }
      case "INFO" -> {
        return new Reply.Text(info());
      }
      case "SUBSCRIBE" -> {
        from.isSubscribed = true;
        from.push("subscribe", words.get(1), "1");
        return null;
      }
      case "PUBLISH" -> publish(words.get(2));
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
        String place = "ip=" + replica.ip + ",port=" + replica.port;
        info.append("slave" + i + ":" + place + ",state=online,offset=1,lag=0\r\n");
      }
    } else {
      info.append("role:slave\r\nmaster_host:" + masterHost + "\r\n");
      info.append("master_port:" + masterPort + "\r\n");
      info.append("master_link_status:" + (isLinkUp ? "up" : "down") + "\r\n");
      info.append("slave_repl_offset:" + offset + "\r\n");
    }
    info.append("master_replid:" + history + "\r\nmaster_repl_offset:" + offset + "\r\n");
    return info.append(more).toString();
  }
}
