package dev.millrace.engine.web;

import dev.millrace.engine.protocol.Json;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;

/** The status and content of an HTTP response. */
record Response(HttpResponseStatus status, String contentType, byte[] body) {
  static Response ok(String contentType, byte[] body) {
    return new Response(HttpResponseStatus.OK, contentType, body);
  }

  static Response json(Object content) {
    return ok("application/json", Json.of(content).getBytes(StandardCharsets.UTF_8));
  }

  static Response line(HttpResponseStatus status, String text) {
    return new Response(
        status, "text/plain; charset=utf-8", (text + "\n").getBytes(StandardCharsets.UTF_8));
  }

  FullHttpResponse message() {
    FullHttpResponse message =
        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.wrappedBuffer(body));
    message
        .headers()
        .set("Content-Type", contentType)
        .set("Content-Length", body.length)
        .set("Connection", "close")
        .set("Cache-Control", "no-store")
        .set("X-Content-Type-Options", "nosniff");
    if (status.equals(HttpResponseStatus.UNAUTHORIZED)) {
      message.headers().set("WWW-Authenticate", "Basic realm=\"Millrace\", charset=\"UTF-8\"");
    } else if (status.equals(HttpResponseStatus.METHOD_NOT_ALLOWED)) {
      message.headers().set("Allow", "GET, HEAD, OPTIONS");
    }
    return message;
  }
}
