package dev.millrace.engine.admin;

import dev.millrace.engine.acl.AccessControl;
import dev.millrace.engine.acl.AclException;
import dev.millrace.engine.acl.AclFile;
import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.ServerSettings;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * ACL LOAD and ACL SAVE. A background thread does the file I/O while the client waits. Inside a
 * transaction, LOAD takes effect after the transaction has run.
 *
 * <p>Owned by: executor thread.
 */
public final class AclFileCommands {
  private static final CommandError NO_FILE =
      new CommandError(
          "ERR This Redis instance is not configured to use an ACL file. You may want to specify"
              + " users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you"
              + " have a Redis configuration file set) in order to store users in the Redis"
              + " configuration.");

  private static final Logger LOG = LoggerFactory.getLogger(AclFileCommands.class);

  private final AccessControl access;
  private final ServerSettings settings;
  private final Clients clients;
  private final OffExecutor files;
  private final Supplier<Path> directory;

  /**
   * Creates the handlers.
   *
   * @param directory base directory for a relative {@code aclfile}
   */
  public AclFileCommands(
      AccessControl access,
      ServerSettings settings,
      Supplier<Path> directory,
      Clients clients,
      OffExecutor files) {
    this.access = access;
    this.settings = settings;
    this.directory = directory;
    this.clients = clients;
    this.files = files;
  }

  private Path file() {
    if (!settings.aclfile.isSet()) {
      throw NO_FILE;
    }
    return directory.get().resolve(settings.aclfile.value());
  }

  /** ACL LOAD. */
  public void load(Call call) {
    Path file = file();
    Waiting waiting = Waiting.begin(clients, call);
    files.run(
        () -> AclFile.read(file),
        (content, failure) ->
            waiting.end(client -> {
              try {
                if (content == null) {
                  client.reply().error("ERR " + (failure == null ? "" : failure.getMessage()));
                } else {
                  access.load(content, file.toString(), client);
                  client.reply().ok();
                }
              } catch (AclException refused) {
                client.reply().error("ERR " + refused.text());
              }
            }));
  }

  /** ACL SAVE. */
  public void save(Call call) {
    Path file = file();
    String content = String.join("\n", access.lines()) + "\n";
    Waiting waiting = Waiting.begin(clients, call);
    files.run(
        () -> {
          AclFile.write(file, content);
          return file;
        },
        (written, failure) ->
            waiting.end(client -> {
              if (failure == null) {
                client.reply().ok();
              } else {
                LOG.warn("Cannot save the ACL file: {}", failure.getMessage());
                client
                    .reply()
                    .error(
                        "ERR There was an error trying to save the ACLs. Please check the server"
                            + " logs for more information");
              }
            }));
  }
}
