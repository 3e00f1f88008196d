package dev.millrace.tools.store.s3;

import dev.millrace.aof.files.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sts.StsClient;

/**
 * Builds the AWS SDK clients. Each has a timeout, does not retry, and does not use the SDK's
 * default provider chains.
 */
final class Clients {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  private Clients() {}

  /** Builds the S3 client without credentials, because they are set on each request. */
  static S3Client s3(AwsConfig config) throws IOException {
    Optional<URI> endpoint = config.endpoint("s3");
    Boolean pathStyle = config.options().pathStyle;
    // Turn off the SDK's default checksums and chunked uploads. Many S3-compatible stores reject
    // them, or save the chunk headers as part of the object.
    return configure(S3Client.builder(), config, "s3", AnonymousCredentialsProvider.create())
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
        .forcePathStyle(pathStyle == null ? endpoint.isPresent() : pathStyle)
        .build();
  }

  static StsClient sts(AwsConfig config, AwsCredentialsProvider credentials) throws IOException {
    return configure(StsClient.builder(), config, "sts", credentials).build();
  }

  private static <B extends AwsClientBuilder<B, ?> & AwsSyncClientBuilder<B, ?>> B configure(
      B client, AwsConfig config, String service, AwsCredentialsProvider credentials)
      throws IOException {
    Optional<URI> endpoint = config.endpoint(service);
    Duration timeout = config.options().timeout();
    Apache5HttpClient.Builder http =
        Apache5HttpClient.builder()
            .connectionTimeout(CONNECT_TIMEOUT)
            .connectionAcquisitionTimeout(timeout)
            .socketTimeout(timeout.multipliedBy(TransferDeadline.MULTIPLIER_MAX))
            .proxyConfiguration(
                proxy(
                    config,
                    endpoint.orElse(
                        URI.create(
                            "https://" + service + "." + config.region() + ".amazonaws.com"))));
    if (!config.caFile().isEmpty()) {
      TrustManager[] trusted = trustManagers(Path.of(config.caFile()));
      http.tlsTrustManagersProvider(() -> trusted);
    }
    endpoint.ifPresent(client::endpointOverride);
    return client
        .region(config.region())
        .credentialsProvider(credentials)
        .defaultsMode(DefaultsMode.STANDARD)
        .httpClientBuilder(http)
        .overrideConfiguration(settings ->
            settings
                .defaultProfileFile(ProfileFile.aggregator().build())
                .retryStrategy(AwsRetryStrategy.doNotRetry())
                .apiCallTimeout(timeout));
  }

  /**
   * Reads the proxy variables as curl does. A store on this machine is never reached through a
   * proxy.
   */
  private static ProxyConfiguration proxy(AwsConfig config, URI target) throws IOException {
    ProxyConfiguration.Builder proxy =
        ProxyConfiguration.builder()
            .useEnvironmentVariableValues(false)
            .useSystemPropertyValues(false);
    String text =
        target.getScheme().equals("https")
            ? config.variable("https_proxy", "HTTPS_PROXY")
            : config.variable("http_proxy", "HTTP_PROXY");
    if (text.isEmpty()
        || NoProxy.covers(config.variable("no_proxy", "NO_PROXY"), target.getHost())) {
      return proxy.build();
    }
    URI url =
        AwsConfig.httpUrl(
            text.contains("://") ? text : "http://" + text, "the proxy (HTTPS_PROXY, HTTP_PROXY)");
    if (url.getUserInfo() != null) {
      String[] login = url.getUserInfo().split(":", 2);
      proxy.username(login[0]).password(login.length > 1 ? login[1] : "");
    }
    int port = url.getPort() >= 0 ? url.getPort() : url.getScheme().equals("https") ? 443 : 80;
    return proxy.endpoint(URI.create(url.getScheme() + "://" + url.getHost() + ":" + port)).build();
  }

  private static TrustManager[] trustManagers(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      KeyStore trustStore = KeyStore.getInstance(KeyStore.getDefaultType());
      trustStore.load(null, null);
      for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        trustStore.setCertificateEntry("ca" + trustStore.size(), each);
      }
      if (trustStore.size() == 0) {
        throw new CertificateException("it contains none");
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(trustStore);
      return factory.getTrustManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException(
          "cannot read CA certificates from " + file + ": " + FileErrors.cause(e), e);
    }
  }
}
