package dev.millrace.engine.web;

import dev.millrace.engine.config.HostNames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.base64.Base64;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Decides who may read the metrics and the status page.
 *
 * @param boundHost the value of {@code http-bind}
 * @param password the current {@code http-password}; empty for none
 */
record Access(String boundHost, boolean isLoopback, Supplier<byte[]> password) {
  /** Padding is optional. */
  private static final Pattern BASE64 =
      Pattern.compile("(?:[A-Za-z0-9+/]{4})*+(?:[A-Za-z0-9+/]{2}(?:==|[A-Za-z0-9+/]=?)?)?");

  /** Returns the error response if the request is denied; empty if it is allowed. */
  Optional<Response> refusal(HttpHeaders headers) {
    if (isLoopback && !headers.getAll("Host").stream().allMatch(this::isLocal)) {
      return Optional.of(
          Response.line(
              HttpResponseStatus.FORBIDDEN,
              "http-bind is a loopback address, so Host must be localhost or an IP address"));
    }
    byte[] expected = password.get();
    if (expected.length > 0
        && !MessageDigest.isEqual(passwordIn(headers.get("Authorization", "")), expected)) {
      return Optional.of(
          Response.line(
              HttpResponseStatus.UNAUTHORIZED,
              "Send http-password by Basic authentication or as a bearer token"));
    }
    return Optional.empty();
  }

  /**
   * Whether a Host header is localhost, the bind host or an IP address. Other names could be DNS
   * rebinding.
   */
  private boolean isLocal(String hostAndPort) {
    String host = hostAndPort.replaceFirst(":\\d*$", "");
    return host.equalsIgnoreCase("localhost")
        || host.equalsIgnoreCase(boundHost)
        || HostNames.isIpAddress(host);
  }

  private static byte[] passwordIn(String authorization) {
    String[] tokens = authorization.split(" +", 2);
    String password = "";
    if (tokens.length == 2 && tokens[0].equalsIgnoreCase("Bearer")) {
      password = tokens[1];
    } else if (tokens.length == 2 && tokens[0].equalsIgnoreCase("Basic")) {
      password = basicPassword(tokens[1]);
    }
    return password.getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * Uses Netty's decoder. The JDK's can corrupt the heap unless the JVM is patched or runs without
   * its intrinsic (CVE-2026-114938), and an embedded server controls neither.
   */
  private static String basicPassword(String encoded) {
    if (!BASE64.matcher(encoded).matches()) {
      return "";
    }
    String padded = encoded + "=".repeat(-encoded.length() & 3);
    ByteBuf decoded =
        Base64.decode(Unpooled.wrappedBuffer(padded.getBytes(StandardCharsets.US_ASCII)));
    String pair = decoded.toString(StandardCharsets.ISO_8859_1);
    decoded.release();
    return pair.substring(pair.indexOf(':') + 1);
  }
}
