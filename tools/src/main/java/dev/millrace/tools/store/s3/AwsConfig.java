package dev.millrace.tools.store.s3;

import dev.millrace.aof.files.FileErrors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;

/**
 * The AWS settings. Each is looked up first in the command-line options, then in the {@code AWS_*}
 * environment variables, and then in the AWS profile. An empty string counts as not set.
 *
 * <p>Immutable and thread-safe.
 */
final class AwsConfig {
  private final S3Options options;
  private final Map<String, String> environment;
  private final ProfileFile profiles;

  AwsConfig(S3Options options, Map<String, String> environment) throws IOException {
    this.options = options;
    this.environment = environment;
    this.profiles = readProfiles();
    if (options.timeoutSeconds <= 0) {
      throw new IOException("--s3-timeout must be at least 1 second");
    }
  }

  S3Options options() {
    return options;
  }

  /**
   * Returns the value of the first of these environment variables that is set. The value is
   * trimmed, because secrets from files often end with a newline.
   */
  String variable(String... names) {
    return first(
        Stream.of(names)
            .map(name -> environment.getOrDefault(name, "").strip())
            .toArray(String[]::new));
  }

  String profileName() {
    return first(
        options.profile, options.credentialsFile == null ? variable("AWS_PROFILE") : "", "default");
  }

  Region region() throws IOException {
    String name =
        first(
            options.region,
            variable("AWS_REGION", "AWS_DEFAULT_REGION"),
            property("region"),
            "us-east-1");
    if (!name.matches("[A-Za-z0-9][A-Za-z0-9_-]*")) {
      throw new IOException("the region must be a name such as eu-west-1 (--region, AWS_REGION)");
    }
    return Region.of(name);
  }

  /**
   * Returns the custom endpoint of the {@code s3} or {@code sts} service, or empty to use the AWS
   * default.
   */
  Optional<URI> endpoint(String service) throws IOException {
    String configured =
        first(
            variable("AWS_ENDPOINT_URL_" + service.toUpperCase(Locale.ROOT), "AWS_ENDPOINT_URL"),
            profiles
                .getSection("services", property("services"))
                .flatMap(section -> section.property(service + ".endpoint_url"))
                .orElse(""),
            property("endpoint_url"));
    boolean ignored = variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS").equalsIgnoreCase("true");
    String text = first(service.equals("s3") ? options.endpoint : "", ignored ? "" : configured);
    if (text.isEmpty()) {
      return Optional.empty();
    }
    URI url = httpUrl(text, "the endpoint (--endpoint, AWS_ENDPOINT_URL)");
    if (url.getUserInfo() != null || url.getQuery() != null) {
      throw new IOException(
          "the endpoint cannot contain credentials or a query. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    return Optional.of(url);
  }

  String caFile() {
    return first(options.authorities, variable("AWS_CA_BUNDLE"), property("ca_bundle"));
  }

  /**
   * Reads the AWS profile files. They are not cached, because keys can be rotated while a backup
   * runs.
   */
  ProfileFile readProfiles() throws IOException {
    ProfileFile.Aggregator files = ProfileFile.aggregator();
    if (options.credentialsFile != null) {
      return files.addFile(read(options.credentialsFile, ProfileFile.Type.CREDENTIALS)).build();
    }
    String home = first(variable("HOME"), System.getProperty("user.home"));
    Path credentials =
        Path.of(first(variable("AWS_SHARED_CREDENTIALS_FILE"), home + "/.aws/credentials"));
    Path config = Path.of(first(variable("AWS_CONFIG_FILE"), home + "/.aws/config"));
    if (Files.exists(credentials)) {
      files.addFile(read(credentials, ProfileFile.Type.CREDENTIALS));
    }
    if (Files.exists(config)) {
      files.addFile(read(config, ProfileFile.Type.CONFIGURATION));
    }
    return files.build();
  }

  /**
   * Parses an HTTP or HTTPS URL. Error messages omit the URL, because it may contain a password.
   */
  static URI httpUrl(String text, String what) throws IOException {
    String problem = what + " must be a URL such as https://host:9000";
    URI url;
    try {
      url = URI.create(text.replaceAll("/+$", ""));
    } catch (IllegalArgumentException e) {
      throw new IOException(problem);
    }
    if (url.getHost() == null
        || !("http".equals(url.getScheme()) || "https".equals(url.getScheme()))) {
      throw new IOException(problem);
    }
    return url;
  }

  static String property(Profile profile, String name) {
    return profile.property(name).orElse("");
  }

  private String property(String name) {
    return profiles.profile(profileName()).map(profile -> property(profile, name)).orElse("");
  }

  private static ProfileFile read(Path file, ProfileFile.Type type) throws IOException {
    try {
      return ProfileFile.builder()
          .content(new ByteArrayInputStream(Files.readAllBytes(file)))
          .type(type)
          .build();
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + FileErrors.cause(e), e);
    } catch (IllegalArgumentException | IllegalStateException e) {
      // Omit the parser's message, which could quote a line with a secret.
      throw new IOException(
          file
              + " is malformed: expected a line such as [default], then lines of the form name = value");
    }
  }

  static String first(String... values) {
    return Stream.of(values).filter(value -> !value.isEmpty()).findFirst().orElse("");
  }
}
