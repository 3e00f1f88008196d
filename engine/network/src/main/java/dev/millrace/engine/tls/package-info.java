/**
 * Sets up TLS from the configured certificates, keys, protocols and ciphers. The TLS port uses
 * BoringSSL if possible. All other TLS connections use Java's engine. These classes are not loaded
 * until TLS is configured.
 */
@NullMarked
package dev.millrace.engine.tls;

import org.jspecify.annotations.NullMarked;
