package dev.millrace.tools.resp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Who asks servers, as a command line says. */
public final class Login {
  @Option(names = "--user", paramLabel = "NAME", description = "ACL user name.")
  private @Nullable String user;

  @Option(names = "--password", paramLabel = "WORD", description = "Password of the ACL user.")
  private @Nullable String password;

  /**
   * Connects to a server, and logs in when there is a password.
   *
   * @param address as {@code HOST:PORT}
   * @param replySecondsMax how long an answer may take
   */
  public RespConnection connect(String address, int replySecondsMax) throws IOException {
    int colon = address.lastIndexOf(':');
    if (colon <= 0 || !address.substring(colon + 1).matches("\\d{1,5}")) {
      throw new IOException("'" + address + "' is not HOST:PORT");
    }
    InetSocketAddress resolved =
        new InetSocketAddress(
            address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    if (resolved.isUnresolved()) {
      throw new IOException("unknown host '" + resolved.getHostString() + "'");
    }
    int millis = Math.toIntExact(TimeUnit.SECONDS.toMillis(replySecondsMax));
    RespConnection opened = new RespConnection(resolved, millis);
    if (password != null) {
      if (user == null) {
        opened.ask("AUTH", password);
      } else {
        opened.ask("AUTH", user, password);
      }
    }
    return opened;
  }

  /** The same for a replica, as directives. */
  public List<String> directives() {
    List<String> directives = new ArrayList<>();
    if (user != null) {
      directives.addAll(List.of("--masteruser", user));
    }
    if (password != null) {
      directives.addAll(List.of("--masterauth", password));
    }
    return directives;
  }
}
