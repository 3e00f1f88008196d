package dev.millrace.engine.tls;

import dev.millrace.engine.config.HostNames;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Sets Server Name Indication (SNI) on outgoing connections, so that a proxy can route them. */
final class ServerName {
  private ServerName() {}

  /** Sends the host name as SNI. By default Java does so only for names that contain a dot. */
  static void indicate(SSLSocket socket, String host) {
    if (HostNames.isIpAddress(host)) {
      return;
    }
    try {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setServerNames(List.of(new SNIHostName(host.replaceFirst("\\.$", ""))));
      socket.setSSLParameters(parameters);
    } catch (IllegalArgumentException notAHostName) {
      // Omit SNI for an invalid name, such as one with an underscore. Java servers would
      // abort the handshake.
    }
  }
}
