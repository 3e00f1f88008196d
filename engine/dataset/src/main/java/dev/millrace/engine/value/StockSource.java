package dev.millrace.engine.value;

import java.io.IOException;

/**
 * Another server whose commands are about to be applied: a master, the source of a slot import, or
 * the writer of an imported AOF.
 */
public interface StockSource {
  /** The server's name in its HELLO reply; empty for an AOF. */
  default String server() {
    return "";
  }

  /** The {@code redis-ver} of the base of an AOF; otherwise empty. */
  default String baseVersion() {
    return "";
  }

  /** The version of a module in the HELLO reply, or -1 if it is not listed. */
  default long moduleVersion(String name) {
    return -1;
  }

  /** The value of a directive on the source, or on this server if the source does not reveal it. */
  default String setting(String directive) throws IOException {
    return ownSetting(directive);
  }

  /** The value of a directive on this server; empty if it is not declared. */
  String ownSetting(String directive);
}
