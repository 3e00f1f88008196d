package dev.millrace.engine.net;

import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;

/**
 * This server's TLS configuration, for a library that opens its own sockets. The key and trust
 * managers always use the most recently loaded certificates.
 */
public record TlsMaterial(
    KeyManager identity, TrustManager trust, List<String> protocols, List<String> ciphers) {}
