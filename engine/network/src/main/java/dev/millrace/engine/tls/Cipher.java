package dev.millrace.engine.tls;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A TLS 1.2 cipher that Java or BoringSSL may support.
 *
 * @param name the standard name, which Java uses
 * @param keywords the names and keywords that select this cipher in an OpenSSL cipher list
 */
record Cipher(String name, int bits, Set<String> keywords) {
  @SuppressWarnings("ImmutableEnumChecker") // the lists are immutable
  private enum KeyExchange {
    ECDHE_ECDSA("ECDHE-ECDSA-", "kECDHE kEECDH ECDHE EECDH ECDH aECDSA ECDSA"),
    ECDHE_RSA("ECDHE-RSA-", "kECDHE kEECDH ECDHE EECDH ECDH aRSA"),
    DHE_RSA("DHE-RSA-", "kDHE kEDH DHE EDH DH aRSA"),
    DHE_DSS("DHE-DSS-", "kDHE kEDH DHE EDH DH aDSS DSS"),
    RSA("", "kRSA RSA aRSA");

    final String prefix;
    final List<String> keywords;

    KeyExchange(String prefix, String keywords) {
      this.prefix = prefix;
      this.keywords = List.of(keywords.split(" "));
    }

    boolean isElliptic() {
      return this == ECDHE_ECDSA || this == ECDHE_RSA;
    }
  }

  /** All known ciphers, in OpenSSL's default order. */
  static final List<Cipher> ALL = all();

  private static List<Cipher> all() {
    List<Cipher> all = new ArrayList<>();
    addInOrder(
        all,
        List.of(
            KeyExchange.ECDHE_ECDSA,
            KeyExchange.ECDHE_RSA,
            KeyExchange.DHE_RSA,
            KeyExchange.DHE_DSS));
    addInOrder(all, List.of(KeyExchange.RSA));
    return List.copyOf(all);
  }

  private static void addInOrder(List<Cipher> all, List<KeyExchange> exchanges) {
    exchanges.forEach(exchange -> all.add(gcm(exchange, 256, "SHA384")));
    exchanges.stream()
        .filter(exchange -> exchange.isElliptic() || exchange == KeyExchange.DHE_RSA)
        .forEach(exchange -> all.add(chacha(exchange)));
    exchanges.forEach(exchange -> all.add(gcm(exchange, 128, "SHA256")));
    exchanges.forEach(
        exchange -> all.add(cbc(exchange, 256, exchange.isElliptic() ? "SHA384" : "SHA256")));
    exchanges.forEach(exchange -> all.add(cbc(exchange, 128, "SHA256")));
    exchanges.forEach(exchange -> all.add(cbc(exchange, 256, "SHA")));
    exchanges.forEach(exchange -> all.add(cbc(exchange, 128, "SHA")));
  }

  /**
   * Describes an AES-GCM cipher. A keyword such as SHA256 does not select this cipher, even if the
   * cipher's name ends in SHA256. OpenSSL matches such keywords against the MAC, and GCM has no
   * separate MAC.
   */
  private static Cipher gcm(KeyExchange exchange, int bits, String hash) {
    String aes = "AES" + bits;
    return of(
        exchange,
        "AES_" + bits + "_GCM_" + hash,
        aes + "-GCM-" + hash,
        bits,
        List.of("AES", aes, "AESGCM", "FIPS", "TLSv1.2"));
  }

  private static Cipher chacha(KeyExchange exchange) {
    return of(
        exchange,
        "CHACHA20_POLY1305_SHA256",
        "CHACHA20-POLY1305",
        256,
        List.of("CHACHA20", "TLSv1.2"));
  }

  /**
   * Describes an AES-CBC cipher. Its keywords include the protocol version that introduced the
   * cipher.
   */
  private static Cipher cbc(KeyExchange exchange, int bits, String mac) {
    String aes = "AES" + bits;
    List<String> keywords = new ArrayList<>(List.of("AES", aes, "CBC", "FIPS", mac));
    if (!mac.equals("SHA")) {
      keywords.add("TLSv1.2");
    } else if (exchange.isElliptic()) {
      keywords.addAll(List.of("SHA1", "TLSv1", "TLSv1.0"));
    } else {
      keywords.addAll(List.of("SHA1", "SSLv3"));
    }
    return of(exchange, "AES_" + bits + "_CBC_" + mac, aes + "-" + mac, bits, keywords);
  }

  private static Cipher of(
      KeyExchange exchange, String standard, String openSsl, int bits, List<String> own) {
    String name = "TLS_" + exchange + "_WITH_" + standard;
    Set<String> keywords = new HashSet<>(List.of(name, exchange.prefix + openSsl, "ALL", "HIGH"));
    keywords.addAll(exchange.keywords);
    keywords.addAll(own);
    return new Cipher(name, bits, Set.copyOf(keywords));
  }

  /** Whether OpenSSL allows this cipher at the given {@code @SECLEVEL}. */
  boolean isAllowedAt(int securityLevel) {
    return (securityLevel < 3 || !keywords.contains("kRSA"))
        && (securityLevel < 4 || (bits == 256 && !keywords.contains("SHA1")));
  }
}
