package dev.millrace.engine.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The address of this server's master ({@code replicaof}).
 *
 * @param host a host name or address; empty if this server is itself a master
 * @param port the master's port; 0 if the host is empty
 */
public record ReplicaOf(String host, int port) {
  /** No master. */
  public static final ReplicaOf NO_ONE = new ReplicaOf("", 0);

  /**
   * A dummy master address, used until the voters elect a leader or a cluster replica learns its
   * master's address. No connection is attempted.
   */
  public static final ReplicaOf PENDING_ELECTION = new ReplicaOf("?", 0);

  /** Parses the output of {@link #text}; returns null if it is not a valid host:port. */
  public static @Nullable ReplicaOf parse(String text) {
    int colon = text.lastIndexOf(':');
    String port = text.substring(colon + 1);
    if (colon < 1 || !port.matches("\\d{1,5}")) {
      return null;
    }
    String host = text.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.indexOf(':') >= 0) {
      return null;
    }
    return host.isBlank() ? null : new ReplicaOf(host, Integer.parseInt(port));
  }

  /** Formats the address as host:port, with an IPv6 address in brackets. */
  public String text() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  /** True when there is a master to replicate. */
  public boolean isSet() {
    return !host.isEmpty();
  }

  /** Parses two arguments: host and port, or {@code no one}. */
  static final class Format implements ValueDirective.Format<ReplicaOf> {
    @Override
    public ReplicaOf parse(List<String> words, @Nullable ReplicaOf before, ReplicaOf current)
        throws ConfigException {
      if (words.size() != 2) {
        throw new ConfigException("wrong number of arguments");
      }
      if (words.get(0).equalsIgnoreCase("no") && words.get(1).equalsIgnoreCase("one")) {
        return NO_ONE;
      }
      try {
        int port = Integer.parseInt(words.get(1));
        if (port >= 0 && port <= 65535) {
          return new ReplicaOf(words.get(0), port);
        }
      } catch (NumberFormatException notANumber) {
        // Falls through to the error below.
      }
      throw new ConfigException("Invalid master port");
    }

    @Override
    public String text(ReplicaOf value) {
      return value.isSet() ? value.host + " " + value.port : "";
    }

    @Override
    public List<Directive.FileLine> lines(String name, ReplicaOf value, ReplicaOf initial) {
      if (!value.isSet()) {
        return List.of();
      }
      return List.of(
          new Directive.FileLine(
              name + " " + ConfigSyntax.quoteIfNeeded(value.host) + " " + value.port, true));
    }
  }
}
