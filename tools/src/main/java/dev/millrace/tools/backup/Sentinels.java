package dev.millrace.tools.backup;

import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.util.List;

/** The Sentinels or voters that a backup was given, and those that they have named. */
record Sentinels(Login login, List<Address> addresses) {
  private static final int REPLY_SECONDS_MAX = 2;

  /** Asks each of them. False if one does not tell. */
  boolean areAllStock() {
    return addresses.stream().allMatch(this::isStock);
  }

  private boolean isStock(Address address) {
    try (RespConnection sentinel = login.connect(address, REPLY_SECONDS_MAX)) {
      return sentinel.info("server").text("millrace_version").isEmpty();
    } catch (IOException e) {
      return false;
    }
  }
}
