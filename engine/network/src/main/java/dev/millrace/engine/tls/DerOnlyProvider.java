package dev.millrace.engine.tls;

import io.netty.handler.ssl.util.LazyX509Certificate;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import org.jspecify.annotations.Nullable;

/**
 * Makes the TLS engines parse their peers' certificates with a {@link DerOnlyFactory}. They take
 * the JVM's first X.509 factory before any trust manager runs, so only a security provider can
 * replace it. The provider is global, and therefore offers nothing to any other caller.
 *
 * <p>Threads: any.
 */
final class DerOnlyProvider extends Provider {
  private static final long serialVersionUID = 1;
  private static final String TYPE = "CertificateFactory";
  private static final String X509 = "X.509";

  DerOnlyProvider(String name) {
    super(name, "1", "Refuses certificates of TLS peers that are not DER");
  }

  @Override
  public @Nullable Service getService(String type, String algorithm) {
    if (!type.equals(TYPE) || !algorithm.equals(X509) || !isCalledByTlsEngine()) {
      return null;
    }
    return new Service(this, TYPE, X509, DerOnlyFactory.class.getName(), null, null) {
      @Override
      public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
        try {
          // This class is no TLS engine, so it gets the factory of the next provider.
          return new DerOnlyFactory(CertificateFactory.getInstance(X509));
        } catch (CertificateException e) {
          throw new NoSuchAlgorithmException(e);
        }
      }
    };
  }

  /** Whether Java's engine, or Netty's for BoringSSL, has called {@code CertificateFactory}. */
  private static boolean isCalledByTlsEngine() {
    String factory = CertificateFactory.class.getName();
    String caller =
        StackWalker.getInstance()
            .walk(frames ->
                frames
                    .map(StackWalker.StackFrame::getClassName)
                    .dropWhile(name -> !name.equals(factory))
                    .dropWhile(factory::equals)
                    .findFirst()
                    .orElse(""));
    return caller.startsWith("sun.security.ssl.")
        || caller.startsWith(LazyX509Certificate.class.getName());
  }
}
