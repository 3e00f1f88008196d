package dev.millrace.tools.store.s3;

import dev.millrace.tools.store.StoreException;
import dev.millrace.tools.store.StoreException.Kind;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;

/**
 * Converts the AWS SDK's exceptions to one-line messages that name the cause and contain no secret.
 *
 * @param endpoint the store's URL or name
 * @param region the region that requests are signed for
 * @param origin where the credentials come from
 */
record Failures(String endpoint, String region, String origin) {
  /**
   * If a request fails with HTTP 403 and our clock is off by more than this, the error message
   * blames the clock. S3 tolerates 15 minutes. Other stores tolerate less, and report the skew as a
   * bad signature.
   */
  private static final Duration SKEW_MAX = Duration.ofMinutes(5);

  private static final int QUOTE_LENGTH_MAX = 300;
  private static final Set<String> TRANSIENT =
      Set.of("RequestTimeout", "BadDigest", "IncompleteBody", "IDPCommunicationError");

  /**
   * Describes a failed request.
   *
   * @param address the object's address
   * @param permission the permission that the request needs, such as {@code s3:PutObject}
   * @param keys the credentials that signed the request
   */
  StoreException of(
      RuntimeException failure, String address, String permission, AwsCredentials keys) {
    if (!(failure instanceof AwsServiceException reply)) {
      return ofTransport(failure, address, keys);
    }
    Kind kind = kindOf(reply);
    return switch (kind) {
      case MISSING -> new StoreException(kind, address + " does not exist");
      case CONDITION_FAILED -> new StoreException(kind, address + " was changed by another writer");
      case UNAVAILABLE, PERMANENT -> {
        String message =
            redact(Objects.requireNonNullElse(reply.awsErrorDetails().errorMessage(), ""), keys);
        String cause =
            kind == Kind.UNAVAILABLE ? endpoint + " is unavailable" : causeOf(reply, permission);
        yield StoreException.replied(
            kind,
            address
                + ": "
                + cause
                + " ("
                + statusOf(reply)
                + (message.isEmpty() ? "" : ": " + message)
                + ")");
      }
    };
  }

  /**
   * Classifies an error reply. An object counts as missing only if the error code is {@code
   * NoSuchKey}. HTTP 404 alone is not enough, because any web server can return it.
   */
  static Kind kindOf(AwsServiceException reply) {
    int status = reply.statusCode();
    if (codeOf(reply).equals("NoSuchKey")) {
      return Kind.MISSING;
    }
    if (status == 412) {
      return Kind.CONDITION_FAILED;
    }
    boolean isTransient =
        status == 408 || status == 409 || status == 429 || (status >= 500 && status != 501);
    return isTransient || reply.isThrottlingException() || TRANSIENT.contains(codeOf(reply))
        ? Kind.UNAVAILABLE
        : Kind.PERMANENT;
  }

  static String statusOf(AwsServiceException reply) {
    return ("HTTP " + reply.statusCode() + " " + codeOf(reply)).strip();
  }

  private String causeOf(AwsServiceException reply, String permission) {
    String code = codeOf(reply);
    Optional<String> actual =
        header(reply, "x-amz-bucket-region").filter(name -> !name.equals(region));
    Duration skew = skewOf(reply);
    if (code.equals("RequestTimeTooSkewed")
        || (reply.statusCode() == 403 && skew.compareTo(SKEW_MAX) > 0)) {
      return "this machine's clock differs from the store's"
          + (skew.toMinutes() > 0 ? " by " + skew.plusSeconds(30).toMinutes() + " minutes" : "")
          + ". Synchronize it";
    }
    return switch (code) {
      case "InvalidAccessKeyId" -> endpoint + " does not know the access key from " + origin;
      case "SignatureDoesNotMatch" ->
          "the secret key from " + origin + " is wrong, or a proxy altered the request";
      case "ExpiredToken", "InvalidToken", "TokenRefreshRequired" ->
          "the session token from " + origin + " is expired or invalid";
      case "NoSuchBucket" -> "the bucket does not exist at " + endpoint + ". Create it first";
      case "AccessDenied", "AllAccessDisabled" ->
          "access denied: the key from " + origin + " needs the permission " + permission;
      case "PermanentRedirect",
          "TemporaryRedirect",
          "AuthorizationHeaderMalformed",
          "IllegalLocationConstraintException",
          "InvalidRegion" ->
          "the bucket is not in the region "
              + region
              + ". Give --region "
              + actual.orElse("with its region");
      case "InvalidObjectState" ->
          "the object is in an archive storage class. Restore it there, and remove the lifecycle rule";
      case "NotImplemented" ->
          endpoint
              + " does not support the request. If it lacks conditional writes, see --single-writer";
      case "" -> endpoint + " does not reply like an S3 API. Check --endpoint";
      default -> endpoint + " refused the request";
    };
  }

  private StoreException ofTransport(
      RuntimeException failure, String address, AwsCredentials keys) {
    Kind kind = Kind.UNAVAILABLE;
    String advice = "";
    Throwable root = failure;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      root = cause;
      if (cause instanceof StoreException ours) {
        return ours;
      } else if (cause instanceof ApiCallTimeoutException
          || cause instanceof SocketTimeoutException) {
        return new StoreException(
            kind,
            address
                + ": the request to "
                + endpoint
                + " timed out. On a slow link, raise --s3-timeout");
      } else if (cause instanceof CertificateException
          || cause instanceof SSLPeerUnverifiedException) {
        kind = Kind.PERMANENT;
        advice = ". Its TLS certificate must name its host; for a private CA, give --s3-cacert";
      } else if (cause instanceof SSLException
          && String.valueOf(cause.getMessage()).contains("nrecognized")) {
        advice = ". If the port does not use TLS, write http://";
      } else if (cause instanceof UnknownHostException) {
        advice = ". The host name is unknown";
      }
    }
    String reason =
        redact(
            Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName()), keys);
    return new StoreException(
        kind, address + ": the request to " + endpoint + " failed: " + reason + advice);
  }

  private static Duration skewOf(AwsServiceException reply) {
    try {
      return header(reply, "Date")
          .map(date ->
              Duration.between(
                      ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant(),
                      Instant.now())
                  .abs())
          .orElse(Duration.ZERO);
    } catch (DateTimeParseException e) {
      return Duration.ZERO;
    }
  }

  private static Optional<String> header(AwsServiceException reply, String name) {
    return reply.awsErrorDetails().sdkHttpResponse().firstMatchingHeader(name);
  }

  private static String codeOf(AwsServiceException reply) {
    String code = Objects.requireNonNullElse(reply.awsErrorDetails().errorCode(), "");
    return code.matches("[\\w.]{1,64}") ? code : "";
  }

  /**
   * Removes secrets from text that came from the store or the SDK, and fits the text on one line.
   * The access key ID is removed too, because the user may have entered the secret key in its
   * place.
   */
  private static String redact(String text, AwsCredentials keys) {
    String safe =
        keys instanceof AwsSessionCredentials session
            ? text.replace(session.sessionToken(), "***")
            : text;
    safe =
        safe.replace(keys.secretAccessKey(), "***")
            .replace(keys.accessKeyId(), "***")
            .replaceAll("[\\s\\p{Cntrl}]+", " ")
            .strip();
    return safe.substring(0, Math.min(safe.length(), QUOTE_LENGTH_MAX));
  }
}
