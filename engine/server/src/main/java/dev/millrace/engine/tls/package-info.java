/**
 * TLS as the settings describe it: certificates, keys, protocols and ciphers. The TLS port uses
 * BoringSSL where it can, and everything else uses Java's engine. None of this is loaded before TLS
 * is configured.
 */
@NullMarked
package dev.millrace.engine.tls;

import org.jspecify.annotations.NullMarked;
