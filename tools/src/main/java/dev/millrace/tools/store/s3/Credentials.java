package dev.millrace.tools.store.s3;

import static dev.millrace.tools.store.s3.AwsConfig.first;
import static dev.millrace.tools.store.s3.AwsConfig.property;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.tools.store.StoreException;
import dev.millrace.tools.store.StoreException.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProcessCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleWithWebIdentityCredentialsProvider;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityRequest;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Supplies AWS credentials. The configuration selects exactly one source for them. If that source
 * fails, no other is tried.
 *
 * <p>Thread-safe.
 */
final class Credentials implements AutoCloseable {
  private static final String SESSION_NAME = "millrace";

  private record Source(String name, AwsCredentialsProvider provider) {}

  private final AwsConfig config;
  private final List<SdkAutoCloseable> resources = new ArrayList<>();
  private final Source source;

  Credentials(AwsConfig config) throws IOException {
    this.config = config;
    this.source = select();
  }

  /** Where the credentials come from, for messages. */
  String origin() {
    return source.name();
  }

  /** The current credentials. Temporary ones are renewed before they expire. */
  AwsCredentials resolve() throws StoreException {
    String problem = "cannot get credentials from " + origin();
    try {
      return source.provider().resolveCredentials();
    } catch (RuntimeException failure) {
      // Do not pass on the SDK's messages, because they can quote a token or the output of a
      // credential_process.
      for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
        if (cause instanceof UnusableFile file) {
          throw new StoreException(Kind.PERMANENT, problem + ": " + file.getMessage());
        } else if (cause instanceof AwsServiceException refusal) {
          throw new StoreException(
              Failures.kindOf(refusal), problem + ": STS replied " + Failures.statusOf(refusal));
        } else if (cause instanceof SocketException
            || cause instanceof UnknownHostException
            || cause instanceof SSLException) {
          throw new StoreException(Kind.UNAVAILABLE, problem + ": " + cause.getMessage());
        }
      }
      throw new StoreException(
          Kind.UNAVAILABLE, problem + ": it failed, timed out, or returned no valid credentials");
    }
  }

  @Override
  public void close() {
    resources.reversed().forEach(SdkAutoCloseable::close);
  }

  private Source select() throws IOException {
    S3Options options = config.options();
    if (!options.profile.isEmpty() || options.credentialsFile != null) {
      return profile(config.profileName(), new HashSet<>());
    }
    if (!config.variable("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY").isEmpty()) {
      return environment();
    }
    if (!config.variable("AWS_WEB_IDENTITY_TOKEN_FILE").isEmpty()) {
      return webIdentity(
          config.variable("AWS_WEB_IDENTITY_TOKEN_FILE"),
          config.variable("AWS_ROLE_ARN"),
          config.variable("AWS_ROLE_SESSION_NAME"));
    }
    if (!config.variable("AWS_PROFILE").isEmpty()
        || config
            .readProfiles()
            .profile("default")
            .filter(Credentials::hasCredentials)
            .isPresent()) {
      return profile(config.profileName(), new HashSet<>());
    }
    if (!options.instanceMetadata) {
      throw new IOException(
          "no credentials for S3. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give --profile, --credentials-file or --instance-metadata");
    }
    return metadata(
        !config
            .variable(
                "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI")
            .isEmpty());
  }

  private Source environment() throws IOException {
    AwsCredentials keys =
        keys(
            config.variable("AWS_ACCESS_KEY_ID"),
            config.variable("AWS_SECRET_ACCESS_KEY"),
            config.variable("AWS_SESSION_TOKEN"),
            "set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    return new Source(
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", StaticCredentialsProvider.create(keys));
  }

  private Source profile(String name, Set<String> visited) throws IOException {
    Profile profile = find(name);
    String origin = "the profile " + name;
    if (!visited.add(name)) {
      throw new IOException(origin + " is its own source_profile, through other profiles");
    }
    if (!hasCredentials(profile)) {
      throw new IOException(
          origin
              + " has no keys, role_arn or credential_process. For SSO, set credential_process = aws configure export-credentials");
    }
    String role = property(profile, "role_arn");
    if (!property(profile, "web_identity_token_file").isEmpty()) {
      return webIdentity(
          property(profile, "web_identity_token_file"),
          role,
          property(profile, "role_session_name"));
    }
    if (!role.isEmpty()) {
      return assumedRole(profile, sourceOfRole(profile, visited));
    }
    String command = property(profile, "credential_process");
    if (!command.isEmpty()) {
      return new Source(
          "the credential_process of " + origin,
          owned(
              ProcessCredentialsProvider.builder()
                  .command(List.of("/bin/sh", "-c", command))
                  .build()));
    }
    return keysOf(name);
  }

  private Source sourceOfRole(Profile profile, Set<String> visited) throws IOException {
    String parent = property(profile, "source_profile");
    if (!parent.isEmpty()) {
      return parent.equals(profile.name()) ? keysOf(parent) : profile(parent, visited);
    }
    return switch (property(profile, "credential_source")) {
      case "Environment" -> environment();
      case "EcsContainer" -> metadata(true);
      case "Ec2InstanceMetadata" -> metadata(false);
      default ->
          throw new IOException(
              "the profile "
                  + profile.name()
                  + " has a role_arn, but no valid source_profile or credential_source");
    };
  }

  private Source keysOf(String name) {
    return new Source(
        "the profile " + name,
        () -> {
          try {
            Profile profile = find(name);
            return keys(
                property(profile, "aws_access_key_id"),
                property(profile, "aws_secret_access_key"),
                property(profile, "aws_session_token"),
                "it needs both aws_access_key_id and aws_secret_access_key");
          } catch (IOException e) {
            throw new UnusableFile(FileErrors.of(e), e);
          }
        });
  }

  private Source assumedRole(Profile profile, Source parent) throws IOException {
    return new Source(
        "the role of the profile " + profile.name() + ", assumed with " + parent.name(),
        owned(
            StsAssumeRoleCredentialsProvider.builder()
                .stsClient(owned(Clients.sts(config, parent.provider())))
                .refreshRequest(request ->
                    request
                        .roleArn(property(profile, "role_arn"))
                        .roleSessionName(
                            first(property(profile, "role_session_name"), SESSION_NAME))
                        .externalId(profile.property("external_id").orElse(null)))
                .build()));
  }

  private Source webIdentity(String tokenFile, String role, String session) throws IOException {
    if (role.isEmpty()) {
      throw new IOException(
          "a web identity token needs a role: set AWS_ROLE_ARN, or role_arn in the profile");
    }
    return new Source(
        "the web identity token in " + tokenFile,
        owned(
            StsAssumeRoleWithWebIdentityCredentialsProvider.builder()
                .stsClient(owned(Clients.sts(config, AnonymousCredentialsProvider.create())))
                .refreshRequest(() ->
                    AssumeRoleWithWebIdentityRequest.builder()
                        .roleArn(role)
                        .roleSessionName(first(session, SESSION_NAME))
                        .webIdentityToken(token(Path.of(tokenFile)))
                        .build())
                .build()));
  }

  /** The only code path that uses a metadata service. */
  private Source metadata(boolean container) throws IOException {
    if (!config.options().instanceMetadata) {
      throw new IOException(
          "the profile's credential_source is a metadata service. Add --instance-metadata to allow that");
    }
    return container
        ? new Source(
            "the container's metadata service",
            owned(ContainerCredentialsProvider.builder().build()))
        : new Source(
            "the instance's metadata service", owned(InstanceProfileCredentialsProvider.create()));
  }

  private Profile find(String name) throws IOException {
    Path file = config.options().credentialsFile;
    return config
        .readProfiles()
        .profile(name)
        .orElseThrow(() ->
            new IOException(
                "there is no profile ["
                    + name
                    + "] in "
                    + (file == null ? "AWS's config and credentials files" : file)));
  }

  private <T extends SdkAutoCloseable> T owned(T resource) {
    resources.add(resource);
    return resource;
  }

  private static boolean hasCredentials(Profile profile) {
    return !first(
            property(profile, "aws_access_key_id"),
            property(profile, "role_arn"),
            property(profile, "credential_process"))
        .isEmpty();
  }

  private static AwsCredentials keys(String id, String secret, String token, String ifIncomplete)
      throws IOException {
    if (id.isEmpty() || secret.isEmpty()) {
      throw new IOException(ifIncomplete);
    }
    return token.isEmpty()
        ? AwsBasicCredentials.create(id, secret)
        : AwsSessionCredentials.create(id, secret, token);
  }

  private static String token(Path file) {
    try {
      return Files.readString(file).strip();
    } catch (IOException e) {
      throw new UnusableFile(FileErrors.cause(e), e);
    }
  }

  /**
   * Thrown when our own code, called by the SDK, cannot use a file. Its message is safe to print,
   * whereas the SDK's messages may contain secrets.
   */
  private static final class UnusableFile extends UncheckedIOException {
    private static final long serialVersionUID = 1;

    UnusableFile(String message, IOException cause) {
      super(message, cause);
    }
  }
}
