package dev.millrace.engine.tls;

import io.netty.pkitesting.X509Bundle;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/** A client that trusts every server, and counts the certificates that servers present to it. */
final class CountingClient implements X509TrustManager {
  final SSLContext context = SSLContext.getInstance("TLS");
  int certificatesChecked;

  CountingClient(X509Bundle identity) throws Exception {
    context.init(identity.toKeyManagerFactory().getKeyManagers(), new TrustManager[] {this}, null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType) {
    certificatesChecked++;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType) {
    throw new UnsupportedOperationException("this is a client");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
