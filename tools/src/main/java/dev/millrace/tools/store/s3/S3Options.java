package dev.millrace.tools.store.s3;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The command-line options for connecting to a bucket. No option takes a secret, because arguments
 * are visible in the process list.
 */
public final class S3Options {
  @Option(
      names = {"--endpoint", "--endpoint-url"},
      paramLabel = "URL",
      description =
          "The URL of an S3-compatible store. Default: AWS_ENDPOINT_URL, the profile's, or AWS.")
  String endpoint = "";

  @Option(
      names = "--region",
      paramLabel = "NAME",
      description = "The bucket's region. Default: AWS_REGION, the profile's, or us-east-1.")
  String region = "";

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description =
          "The profile in AWS's config and credentials files. It overrides keys in the environment.")
  String profile = "";

  @Option(
      names = "--credentials-file",
      paramLabel = "FILE",
      description =
          "Use only this file, in the format of ~/.aws/credentials. It overrides keys in the environment.")
  @Nullable Path credentialsFile;

  @Option(
      names = "--instance-metadata",
      description = "Allow credentials from the metadata service of EC2, ECS or EKS Pod Identity.")
  boolean instanceMetadata;

  @Option(
      names = "--path-style",
      negatable = true,
      description =
          "Put the bucket's name into the URL's path, not its host name. Default: with an endpoint.")
  @Nullable Boolean pathStyle;

  @Option(
      names = "--s3-cacert",
      paramLabel = "FILE",
      description =
          "CA certificates to verify the store with. Default: AWS_CA_BUNDLE, or the Java runtime's.")
  String authorities = "";

  @Option(
      names = "--sse",
      paramLabel = "AES256|aws:kms",
      description = "Request server-side encryption of uploads. Default: the bucket's setting.")
  String encryption = "";

  @Option(
      names = "--sse-kms-key",
      paramLabel = "ID",
      description = "The KMS key for uploads. Implies --sse aws:kms.")
  String kmsKey = "";

  @Option(
      names = "--s3-timeout",
      paramLabel = "SECONDS",
      description =
          "The deadline of each request (default: 60); large objects get more time on a slow link. A failed one is retried for half as long.")
  int timeoutSeconds = 60;

  /** The deadline of each request. */
  public Duration timeout() {
    return Duration.ofSeconds(timeoutSeconds);
  }
}
