package dev.millrace.tools.combinations;

import java.nio.file.Path;

/** A version of Millrace that a {@link Server} can run. */
interface Release {
  /** The command that runs a server of this role with a configuration file. */
  ProcessBuilder server(Server.Role role, Path configuration);
}
