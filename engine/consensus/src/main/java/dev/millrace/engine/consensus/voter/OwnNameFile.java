package dev.millrace.engine.consensus.voter;

import dev.millrace.aof.files.WholeFile;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Stores the host name under which a voter keeps its Raft log, so that outdated DNS records cannot
 * give it another name at a restart.
 */
final class OwnNameFile {
  private final Path path;

  /**
   * Places the file in Ratis's group directory, so that it is deleted together with the Raft log.
   */
  OwnNameFile(Path directory) {
    path = directory.resolve("name");
  }

  /** The stored name; empty if there is none. */
  String read() throws IOException {
    return Files.exists(path) ? Files.readString(path, StandardCharsets.ISO_8859_1).strip() : "";
  }

  /** Stores a host name. An IP address needs no record, because no DNS is asked for it. */
  void write(String host) throws IOException {
    boolean isAddress = NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
    if (!isAddress && !host.equals(read())) {
      byte[] line = (host + "\n").getBytes(StandardCharsets.ISO_8859_1);
      WholeFile.write(path, path.resolveSibling("name.tmp"), line);
    }
  }
}
