package dev.millrace.engine.server;

import dev.millrace.engine.acl.AccessControl;
import dev.millrace.engine.acl.AclException;
import dev.millrace.engine.acl.AclFile;
import dev.millrace.engine.config.Config;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads the configured ACL users at startup. */
final class Users {
  private static final Logger LOG = LoggerFactory.getLogger(Users.class);

  private Users() {}

  /**
   * Loads the users from the ACL file or the configuration file. All commands must already be
   * declared.
   *
   * @throws IOException if loading fails; the server must not start with weaker access control
   */
  static void load(Config config, AccessControl access) throws IOException {
    access.commandsDeclared();
    define(config, access);
    // Either may be the newer one, so neither is changed.
    if (access.overridesRequirepass()) {
      LOG.warn(
          "requirepass is ignored, because the line 'user default' in the configuration or the"
              + " aclfile has other passwords. To apply requirepass, delete that line and restart");
    }
  }

  private static void define(Config config, AccessControl access) throws IOException {
    try {
      if (!config.server.aclfile.isSet()) {
        access.configure(config.userLines());
        return;
      }
      if (!config.userLines().isEmpty()) {
        throw new IOException(
            "users are declared in the configuration file and aclfile is also set: use"
                + " one or the other");
      }
      String file = config.server.aclfile.value();
      access.load(AclFile.read(config.persistence.directory().resolve(file)), file, null);
    } catch (AclException refused) {
      throw new IOException("cannot load the ACL users: " + refused.text(), refused);
    }
  }

  /** The user lines for the configuration file; empty if an ACL file is used. */
  static List<String> lines(Config config, AccessControl access) {
    return config.server.aclfile.isSet() ? List.of() : access.configurationLines();
  }
}
