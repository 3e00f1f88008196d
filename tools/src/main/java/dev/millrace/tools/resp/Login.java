package dev.millrace.tools.resp;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.tls.ClientTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The command-line options for connecting to a server: user, password and TLS. All tools share
 * them.
 */
public final class Login {
  private static final String PASSWORD_VARIABLE = "REDISCLI_AUTH";
  private static final int PROBE_SECONDS_MAX = 5;

  @Option(names = "--user", paramLabel = "NAME", description = "ACL user name.")
  private String user = "";

  @Option(
      names = "--password",
      paramLabel = "WORD",
      description = "Password. Default: the environment variable REDISCLI_AUTH.")
  private @Nullable String password;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "Read the password from the first line of this file, for each connection.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--tls",
      description = "Connect with TLS. Implied by rediss://, --cacert and --cert.")
  private boolean tls;

  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      description = "CA certificates to verify the server with. Default: the system's.")
  private @Nullable Path authorities;

  @Option(names = "--cert", paramLabel = "FILE", description = "Client certificate.")
  private @Nullable Path certificate;

  @Option(
      names = "--cert-key",
      paramLabel = "FILE",
      description = "Private key of the client certificate.")
  private @Nullable Path key;

  /** The servers that refused the login and needed none. Another AUTH would count as an error. */
  private final Set<Address> withoutLogin = ConcurrentHashMap.newKeySet();

  private final Machine machine;
  private Predicate<InetSocketAddress> getsCredentials = _ -> true;

  public Login() {
    this(Machine.SYSTEM);
  }

  /** Creates a login whose connections are those of another machine, such as a simulated one. */
  public Login(Machine machine) {
    this.machine = machine;
  }

  /** Like {@link #connect(Address, int)}, with an unparsed address. */
  public RespConnection connect(String address, int replySecondsMax) throws IOException {
    return connect(Address.parse(address), replySecondsMax);
  }

  /**
   * Connects to a server, and logs in when there is a password.
   *
   * @param replySecondsMax how long a reply may take
   */
  public RespConnection connect(Address address, int replySecondsMax) throws IOException {
    String secret = passwordFor(address);
    InetSocketAddress resolved = resolve(address);
    RespConnection opened = open(address, resolved, replySecondsMax);
    try {
      if (!getsCredentials.test(resolved)) {
        opened.call("PING");
      } else if (!withoutLogin.contains(address)
          || opened.request("PING") instanceof Reply.Failure) {
        withoutLogin.remove(address);
        authenticate(opened, address, secret);
      }
      return opened;
    } catch (ErrorReply e) {
      opened.close();
      throw new IOException(
          address
              + " refused the login: "
              + e.text()
              + " (set "
              + PASSWORD_VARIABLE
              + " or --password-file, and --user)",
          e);
    } catch (IOException e) {
      opened.close();
      String hint =
          usesTls(address)
              ? "it may require a client certificate (--cert)"
              : "if the port uses TLS, add --tls";
      throw new IOException(
          "no valid reply from "
              + address
              + "; "
              + hint
              + ": "
              + String.valueOf(e.getMessage()).replaceAll("[^ -~]", "?"),
          e);
    }
  }

  /**
   * Returns a login for Sentinels: the same TLS options, the default user, and this password file.
   */
  public Login withPasswordFile(Path file) {
    Login other = withSameTls();
    other.user = "default";
    other.passwordFile = file;
    return other;
  }

  /** Returns this login for the given servers. It connects to others without logging in. */
  public Login onlyFor(Predicate<InetSocketAddress> servers) {
    Login other = withSameTls();
    other.user = user;
    other.password = password;
    other.passwordFile = passwordFile;
    other.getsCredentials = servers;
    return other;
  }

  private Login withSameTls() {
    Login other = new Login(machine);
    other.tls = tls;
    other.authorities = authorities;
    other.certificate = certificate;
    other.key = key;
    return other;
  }

  /**
   * Returns the login for one of two servers. Beside a {@code rediss://} URL, the certificate
   * options do not apply to a {@code redis://} URL whose server answers without TLS.
   */
  public Login forOneOfTwo(String address, String otherAddress) throws IOException {
    Address parsed = Address.parse(address);
    if (tls
        || !usesTls(parsed)
        || !address.matches("(?i)redis://.*")
        || !Address.parse(otherAddress).tls()) {
      return this;
    }
    Login plain = new Login();
    plain.user = user;
    plain.password = password;
    plain.passwordFile = passwordFile;
    return plain.answersPing(parsed) ? plain : this;
  }

  /** Sends no password, which a TLS port would receive in the clear. */
  private boolean answersPing(Address address) {
    try (RespConnection probe = open(address, resolve(address), PROBE_SECONDS_MAX)) {
      // Some servers explain in plain text that they want TLS.
      return !(probe.request("PING") instanceof Reply.Failure error
          && error.text().matches("(?i)ERR.*\\b(TLS|SSL)\\b.*"));
    } catch (IOException e) {
      return false;
    }
  }

  private void authenticate(RespConnection server, Address address, String secret)
      throws IOException {
    String name = user.isEmpty() ? address.user() : user;
    ErrorReply refusal = null;
    try {
      if (!name.isEmpty()) {
        server.call("AUTH", name, secret);
      } else if (!secret.isEmpty()) {
        server.call("AUTH", secret);
      }
    } catch (ErrorReply e) {
      // AUTH failed, but the server may simply have no password, like a typical Sentinel. The PING
      // below shows whether it needs one.
      refusal = e;
    }
    try {
      server.call("PING");
    } catch (ErrorReply e) {
      if (e.text().startsWith("NOAUTH") || e.text().startsWith("DENIED")) {
        throw refusal == null ? e : refusal;
      }
    }
    if (refusal != null && refusal.text().startsWith("WRONGPASS") && !server.isSentinel()) {
      throw refusal;
    }
    if (refusal != null) {
      withoutLogin.add(address);
    }
  }

  private static InetSocketAddress resolve(Address address) throws IOException {
    InetSocketAddress resolved = new InetSocketAddress(address.host(), address.port());
    if (resolved.isUnresolved()) {
      throw new IOException("unknown host '" + address.host() + "'");
    }
    return resolved;
  }

  private RespConnection open(Address address, InetSocketAddress resolved, int replySecondsMax)
      throws IOException {
    ClientTls secure = usesTls(address) ? new ClientTls(authorities, certificate, key) : null;
    try {
      return new RespConnection(
          resolved,
          Math.toIntExact(TimeUnit.SECONDS.toMillis(replySecondsMax)),
          socket -> secure == null ? socket : secure.wrap(socket, address.host()),
          machine);
    } catch (IOException e) {
      throw new IOException("cannot connect to " + address + ": " + e.getMessage(), e);
    }
  }

  /** Whether a connection to this address uses TLS. */
  public boolean usesTls(Address address) {
    return tls || address.tls() || authorities != null || certificate != null;
  }

  private String passwordFor(Address address) throws IOException {
    if (password != null) {
      return password;
    }
    if (passwordFile != null) {
      return Files.readString(passwordFile).lines().findFirst().orElse("");
    }
    return address.password().isEmpty()
        ? Objects.requireNonNullElse(System.getenv(PASSWORD_VARIABLE), "")
        : address.password();
  }
}
