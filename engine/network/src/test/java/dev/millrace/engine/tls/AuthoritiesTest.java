package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the validity period of CA certificates is checked at every handshake. */
class AuthoritiesTest {
  @TempDir Path directory;

  private Instant now = Instant.now();
  private SecurityLevel level = SecurityLevel.DEFAULT;

  private X509Bundle issue(String name, int fromDay, int toDay, @Nullable X509Bundle issuer)
      throws Exception {
    CertificateBuilder builder =
        new CertificateBuilder()
            .subject("CN=" + name)
            .setIsCertificateAuthority(!name.equals("peer"))
            .notBefore(now.plus(Duration.ofDays(fromDay)))
            .notAfter(now.plus(Duration.ofDays(toDay)));
    return issuer == null ? builder.buildSelfSigned() : builder.buildIssuedBy(issuer);
  }

  private Authorities trusting(X509Bundle... bundles) {
    return new Authorities(
        Stream.of(bundles)
            .map(each -> new CertificateFiles.Entry(each.getCertificate(), TrustSettings.NONE))
            .toList(),
        level,
        () -> now);
  }

  private static void verify(Authorities authorities, X509Bundle peer) throws CertificateException {
    X509Certificate[] chain = {peer.getCertificate()};
    new PeerVerifier(() -> authorities).checkClientTrusted(chain, "EC");
  }

  @Test
  void shouldTrustACaOnlyDuringItsValidityPeriod() throws Exception {
    X509Bundle root = issue("root", 1, 3, null);
    X509Bundle peer = issue("peer", -9, 9, root);
    Authorities authorities = trusting(root, issue("other", -9, 9, null));

    assertThatThrownBy(() -> verify(authorities, peer))
        .hasMessageStartingWith("the certificate 'CN=root' is not valid before ");
    now = now.plus(Duration.ofDays(2));
    verify(authorities, peer);
    now = now.plus(Duration.ofDays(2));
    assertThatThrownBy(() -> verify(authorities, peer))
        .hasMessageStartingWith("the certificate 'CN=root' expired at ");
  }

  @Test
  void shouldRejectAnIntermediateCaWhoseConfiguredRootHasExpired() throws Exception {
    X509Bundle root = issue("root", -9, -1, null);
    X509Bundle middle = issue("middle", -9, 9, root);
    X509Bundle lower = issue("lower", -9, 9, middle);
    X509Bundle peer = issue("peer", -9, 9, lower);

    assertThatThrownBy(() -> verify(trusting(lower, middle, root), peer))
        .isInstanceOf(CertificateException.class);
  }

  @Test
  void shouldPreferARenewedRootCaToAnExpiredOne() throws Exception {
    X509Bundle expired = issue("root", -9, -1, null);
    X509Bundle renewed =
        new CertificateBuilder()
            .subject("CN=root")
            .setIsCertificateAuthority(true)
            .publicKey(expired.getKeyPair().getPublic())
            .buildIssuedBy(expired);
    X509Bundle middle = issue("middle", -9, 9, expired);
    X509Bundle peer = issue("peer", -9, 9, middle);
    Authorities authorities = trusting(expired, middle, renewed);

    verify(authorities, peer);
    assertThat(authorities.chainOf(peer.getCertificate()))
        .containsExactly(peer.getCertificate(), middle.getCertificate(), renewed.getCertificate());
    assertThatThrownBy(() -> verify(authorities, expired)).hasMessageContaining("expired at");
  }

  @Test
  void aChainShouldHaveToEndAtAListedRoot() throws Exception {
    X509Bundle root = issue("root", -9, 9, null);
    X509Bundle middle = issue("middle", -9, 9, root);
    X509Bundle peer = issue("peer", -9, 9, middle);
    X509Bundle alone = issue("alone", -9, 9, null);

    verify(trusting(middle, root), peer);
    verify(trusting(alone), alone);
    new PeerVerifier(() -> trusting(root)).checkClientTrusted(peer.getCertificatePath(), "EC");
    assertThatThrownBy(() -> verify(trusting(middle), peer))
        .hasMessageContaining("add the root above 'CN=middle'");
    assertThatThrownBy(() -> verify(trusting(peer), peer)).hasMessageContaining("add the root");
  }

  private static CertificateBuilder authority(String name) {
    return new CertificateBuilder().subject("CN=" + name).setIsCertificateAuthority(true);
  }

  @Test
  void aCaForServersShouldAdmitNoClient() throws Exception {
    X509Bundle root = authority("root").addExtendedKeyUsageServerAuth().buildSelfSigned();
    X509Bundle peer = issue("peer", -9, 9, root);

    new PeerVerifier(() -> trusting(root)).checkServerTrusted(peer.getCertificatePath(), "UNKNOWN");
    assertThatThrownBy(() -> verify(trusting(root), peer)).hasMessageContaining("lacks clientAuth");
  }

  @Test
  void aRootShouldLimitTheLengthOfAChain() throws Exception {
    X509Bundle root =
        authority("root").setPathLengthConstraint(OptionalInt.of(0)).buildSelfSigned();
    X509Bundle middle = issue("middle", -9, 9, root);

    verify(trusting(root), issue("peer", -9, 9, root));
    assertThatThrownBy(() -> verify(trusting(root, middle), issue("peer", -9, 9, middle)))
        .hasMessageContaining("longer than");
  }

  @Test
  void aRootShouldLimitTheNamesBelowIt() throws Exception {
    // Permits the DNS names in "a.test".
    byte[] constraints = HexFormat.of().parseHex("300ca00a30088206612e74657374");
    X509Bundle root =
        authority("root").addExtensionOctetString("2.5.29.30", true, constraints).buildSelfSigned();
    CertificateBuilder peer = new CertificateBuilder().subject("O=peer");

    verify(trusting(root), peer.copy().addSanDnsName("x.a.test").buildIssuedBy(root));
    X509Bundle outside = peer.addSanDnsName("x.b.test").buildIssuedBy(root);
    assertThatThrownBy(() -> verify(trusting(root), outside)).hasMessageContaining("constraints");
  }

  /** Reads a {@code TRUSTED CERTIFICATE} whose settings are given in hexadecimal DER. */
  private Authorities marking(X509Bundle bundle, String settings) throws Exception {
    HexFormat hex = HexFormat.of();
    byte[] content = hex.parseHex(hex.formatHex(bundle.getCertificate().getEncoded()) + settings);
    Path file =
        Files.writeString(
            directory.resolve("ca.pem"),
            "-----BEGIN TRUSTED CERTIFICATE-----\n"
                + Base64.getMimeEncoder().encodeToString(content)
                + "\n-----END TRUSTED CERTIFICATE-----\n");
    return new Authorities(CertificateFiles.authorities(file, _ -> {}), level, () -> now);
  }

  @Test
  void theSettingsOfATrustedCertificateShouldApply() throws Exception {
    String trustsServers = "300c300a06082b06010505070301";
    String trustsClients = "300c300a06082b06010505070302";
    String rejectsClients = "300ca00a06082b06010505070302";
    X509Bundle root = issue("root", -9, 9, null);
    X509Bundle middle = issue("middle", -9, 9, root);
    X509Bundle peer = issue("peer", -9, 9, root);

    verify(marking(root, ""), peer);
    verify(marking(middle, trustsClients), issue("peer", -9, 9, middle));
    assertThatThrownBy(() -> verify(marking(root, trustsServers), peer))
        .hasMessageContaining("trust settings");
    assertThatThrownBy(() -> verify(marking(root, rejectsClients), peer))
        .hasMessageContaining("trust settings");
  }

  @Test
  void aKeyShouldHaveToMeetTheSecurityLevel() throws Exception {
    X509Bundle root = issue("root", -9, 9, null);
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(1024);
    X509Bundle weak =
        new CertificateBuilder()
            .subject("CN=weak")
            .publicKey(generator.generateKeyPair().getPublic())
            .buildIssuedBy(root);

    assertThatThrownBy(() -> verify(trusting(root), weak)).hasMessageEndingWith("@SECLEVEL=1");
    level = CipherList.levelOf("DEFAULT:@SECLEVEL=1");
    verify(trusting(root), weak);
    level = CipherList.levelOf("DEFAULT:@SECLEVEL=3");
    verify(trusting(root), issue("peer", -9, 9, root));
    assertThatThrownBy(() -> CipherList.levelOf("DEFAULT:@SECLEVEL=4"))
        .hasMessageContaining("cannot enforce");
  }

  @Test
  void theLowestSecurityLevelShouldLeaveJavasOwnLimits() throws Exception {
    X509Bundle root = issue("root", -9, 9, null);
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(512);
    X509Bundle weak =
        new CertificateBuilder()
            .subject("CN=weak")
            .publicKey(generator.generateKeyPair().getPublic())
            .buildIssuedBy(root);
    level = SecurityLevel.LOWEST;

    assertThatThrownBy(() -> verify(trusting(root), weak)).hasMessageContaining("refused by Java");
  }

  @Test
  void aCaDirectoryShouldBeReadOnlyUnderHashedNames() throws Exception {
    X509Bundle current = issue("current", -9, 9, null);
    Files.writeString(directory.resolve("old.pem"), issue("old", -9, 9, null).getCertificatePEM());
    Files.createSymbolicLink(
        directory.resolve("0123abcd.0"),
        Files.writeString(directory.resolve("current.pem"), current.getCertificatePEM()));
    Files.writeString(
        directory.resolve("4567abcd.0"), issue("off", -9, 9, null).getCertificatePEM().indent(2));

    assertThat(CertificateFiles.authoritiesIn(directory, _ -> {}))
        .extracting(CertificateFiles.Entry::certificate)
        .containsExactly(current.getCertificate());
  }
}
