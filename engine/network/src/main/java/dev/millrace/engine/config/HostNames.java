package dev.millrace.engine.config;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** What can be known about a host without asking DNS. */
public final class HostNames {
  private HostNames() {}

  /** Whether a host is an IP address, which Java does not look up. */
  public static boolean isIpAddress(String host) {
    try {
      InetAddress _ = InetAddress.ofLiteral(host);
      return true;
    } catch (IllegalArgumentException name) {
      return false;
    }
  }

  /** This machine's host name; empty if it is unknown. */
  public static String ofMachine() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException e) {
      return "";
    }
  }
}
