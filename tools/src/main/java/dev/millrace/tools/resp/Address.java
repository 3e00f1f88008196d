package dev.millrace.tools.resp;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A server address, with any credentials from a {@code redis://} or {@code rediss://} URL.
 *
 * @param user empty if not given
 * @param password empty if not given
 */
public record Address(String host, int port, boolean tls, String user, String password) {
  private static final int DEFAULT_PORT = 6379;
  private static final int PORT_MAX = 65_535;
  private static final Pattern URL =
      Pattern.compile("(?i)(rediss?)://(?:(.*)@)?(\\[[^]]+]|[^:/@]+)(?::(\\d{1,5}))?(?:/(\\d*))?");
  private static final Pattern HOST_AND_PORT = Pattern.compile("([^/@]+):(\\d{1,5})");

  /** Parses {@code HOST:PORT} or {@code redis[s]://[[USER:]PASSWORD@]HOST[:PORT]}. */
  public static Address parse(String text) throws IOException {
    Matcher url = URL.matcher(text);
    if (url.matches()) {
      if (url.group(5) != null && !url.group(5).matches("0?")) {
        throw new IOException(
            "the URL names database "
                + url.group(5)
                + ", but the tools address the whole server; restore has --db");
      }
      String login = Objects.requireNonNullElse(url.group(2), "");
      int colon = login.indexOf(':');
      return new Address(
          withoutBrackets(url.group(3)),
          url.group(4) == null ? DEFAULT_PORT : port(url.group(4)),
          url.group(1).equalsIgnoreCase("rediss"),
          decoded(login.substring(0, Math.max(0, colon))),
          decoded(login.substring(colon + 1)));
    }
    Matcher plain = HOST_AND_PORT.matcher(text);
    if (!plain.matches()) {
      throw new IOException(
          "'"
              + text.replaceAll("[^/]*@", "…@")
              + "' is not HOST:PORT, or a redis:// or rediss:// URL");
    }
    return new Address(withoutBrackets(plain.group(1)), port(plain.group(2)), false, "", "");
  }

  private static int port(String digits) throws IOException {
    int port = Integer.parseInt(digits);
    if (port > PORT_MAX) {
      throw new IOException(port + " is not a port");
    }
    return port;
  }

  private static String withoutBrackets(String host) {
    return host.replaceAll("^\\[(.*)]$", "$1");
  }

  private static String decoded(String text) throws IOException {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw new IOException("the URL's user or password has a % that is not written as %25", e);
    }
  }

  /**
   * Returns the address of another server, with the same credentials and TLS setting as this one.
   *
   * @param hostAndPort the address that a cluster node or a Sentinel reported. If its host is
   *     empty, this server's host is used
   */
  public Address peer(String hostAndPort) throws IOException {
    Address other = parse(hostAndPort.lastIndexOf(':') == 0 ? host + hostAndPort : hostAndPort);
    return new Address(other.host, other.port, tls, user, password);
  }

  /** Returns HOST:PORT without the password, so that it is safe to print. */
  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
