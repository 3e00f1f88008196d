/**
 * The HTTP port: Prometheus metrics, health checks and a status page.
 *
 * <p>{@code HttpListener} bounds the connections, {@code Routes} selects the content, and {@code
 * Inspector} reads the server's {@code Facts} on the executor. The metrics and the page's {@code
 * Verdict} are made from those. {@code WriteRoutes} reads the AOF on {@code http-aof} threads.
 * Everything else runs on the {@code http} thread. Without {@code http-port}, only {@code
 * WebPlugin} is loaded.
 */
@NullMarked
package dev.millrace.engine.web;

import org.jspecify.annotations.NullMarked;
