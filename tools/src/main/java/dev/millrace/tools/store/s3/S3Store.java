package dev.millrace.tools.store.s3;

import dev.millrace.tools.store.BucketAddress;
import dev.millrace.tools.store.ObjectStore;
import dev.millrace.tools.store.StoreException;
import dev.millrace.tools.store.StoreException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * An {@link ObjectStore} under a prefix in an S3 bucket. It avoids multipart uploads and batch
 * deletes, which not every S3-compatible store supports. The only requests that it retries are
 * large transfers that timed out.
 *
 * <p>Thread-safe.
 */
public final class S3Store implements ObjectStore {
  private static final int ENTRIES_MAX = 1_000_000;
  private static final String KMS = "aws:kms";
  private static final Set<String> ARCHIVES = Set.of("GLACIER", "DEEP_ARCHIVE");

  /**
   * The permissions that a read needs. They include s3:ListBucket, because without it S3 replies
   * "access denied" for a missing object.
   */
  private static final String READ_PERMISSIONS = "s3:GetObject and s3:ListBucket";

  private interface Request<T> {
    T send(AwsRequestOverrideConfiguration signed);
  }

  private final BucketAddress address;
  private final String encryption;
  private final String kmsKey;
  private final Credentials credentials;
  private final Failures failures;
  private final S3Client client;
  private final TransferDeadline deadline;
  private volatile boolean quotesVersions = true;

  private S3Store(BucketAddress address, AwsConfig config) throws IOException {
    this.address = address;
    kmsKey = config.options().kmsKey;
    encryption = AwsConfig.first(config.options().encryption, kmsKey.isEmpty() ? "" : KMS);
    if (!encryption.equals(KMS) && !(kmsKey.isEmpty() && encryption.matches("|AES256"))) {
      throw new IOException("--sse takes AES256 or aws:kms, and --sse-kms-key requires aws:kms");
    }
    String endpoint = config.endpoint("s3").map(URI::toString).orElse("Amazon S3");
    credentials = new Credentials(config);
    failures = new Failures(endpoint, config.region().id(), credentials.origin());
    client = Clients.s3(config);
    deadline = new TransferDeadline(config.options().timeout());
  }

  /** Creates the store from the configuration, without sending a request. */
  public static ObjectStore open(
      BucketAddress address, S3Options options, Map<String, String> environment)
      throws IOException {
    return new S3Store(address, new AwsConfig(options, environment));
  }

  @Override
  public Content get(String name) throws StoreException {
    AtomicLong size = new AtomicLong();
    return send(
        name,
        READ_PERMISSIONS,
        withAdaptiveTimeout(
            name,
            size::get,
            signed ->
                client.getObject(
                    getRequest(name, signed).build(),
                    (reply, body) -> {
                      size.set(Objects.requireNonNullElse(reply.contentLength(), 0L));
                      return content(name, reply, body, OBJECT_BYTES_MAX);
                    })));
  }

  @Override
  public Content get(String name, long position, int length) throws StoreException {
    return send(
        name,
        READ_PERMISSIONS,
        signed -> {
          try {
            return client.getObject(
                getRequest(name, signed)
                    .range("bytes=" + position + "-" + (position + length - 1))
                    .build(),
                (reply, body) -> {
                  String range = Objects.requireNonNullElse(reply.contentRange(), "bytes 0-");
                  if (!range.startsWith("bytes " + position + "-")) {
                    throw invalidReply(name, "other bytes than the requested range");
                  }
                  return content(name, reply, body, length);
                });
          } catch (S3Exception failure) {
            if (failure.statusCode() != 416) {
              throw failure;
            }
            // The range begins after the object's end. A 416 reply has no ETag, so fetch the ETag
            // separately.
            return new Content(new byte[0], etagOf(name, signed));
          }
        });
  }

  @Override
  public String put(String name, byte[] bytes, Condition condition) throws StoreException {
    PutObjectRequest.Builder request =
        PutObjectRequest.builder()
            .bucket(address.bucket())
            .key(keyOf(name))
            .contentMD5(Md5Utils.md5AsBase64(bytes));
    switch (condition) {
      case Condition.None _ -> {}
      case Condition.Absent _ -> request.ifNoneMatch("*");
      case Condition.Version(String version) ->
          request.ifMatch(quotesVersions ? version : version.replace("\"", ""));
    }
    if (!encryption.isEmpty()) {
      request.serverSideEncryption(encryption).ssekmsKeyId(kmsKey.isEmpty() ? null : kmsKey);
    }
    RequestBody body =
        RequestBody.fromContentProvider(
            ContentStreamProvider.fromByteArrayUnsafe(bytes),
            bytes.length,
            "application/octet-stream");
    Request<PutObjectResponse> upload =
        signed -> client.putObject(request.overrideConfiguration(signed).build(), body);
    PutObjectResponse reply;
    try {
      reply =
          send(
              name,
              "s3:PutObject",
              bytes.length < TransferDeadline.LARGE_BYTES
                  ? upload
                  : withAdaptiveTimeout(name, () -> bytes.length, upload));
    } catch (StoreException failure) {
      // S3 replies 404 to If-Match on a missing object.
      throw failure.kind() == Kind.MISSING
          ? new StoreException(Kind.CONDITION_FAILED, addressOf(name) + " was deleted")
          : failure;
    }
    if (!encryption.isEmpty() && !encryption.equals(reply.serverSideEncryptionAsString())) {
      throw new StoreException(
          Kind.PERMANENT,
          addressOf(name)
              + ": the store ignored --sse "
              + encryption
              + ", and may have stored the object unencrypted");
    }
    return version(name, reply.eTag());
  }

  @Override
  public List<Entry> list(String prefix) throws StoreException {
    ListObjectsV2Request.Builder request =
        ListObjectsV2Request.builder().bucket(address.bucket()).prefix(keyOf(prefix));
    List<Entry> entries = new ArrayList<>();
    String token = null;
    while (true) {
      request.continuationToken(token);
      ListObjectsV2Response page =
          send(
              prefix,
              "s3:ListBucket",
              signed -> client.listObjectsV2(request.overrideConfiguration(signed).build()));
      // A real listing always has this field. Without the check, the SDK would treat unrelated XML
      // or an empty body as an empty listing.
      if (page.isTruncated() == null) {
        throw invalidReply(prefix, "no listing");
      }
      for (S3Object object : page.contents()) {
        // Skip the directory markers that web consoles create.
        if (object.key().startsWith(keyOf(prefix)) && !object.key().endsWith("/")) {
          entries.add(
              new Entry(
                  object.key().substring(address.prefix().length()),
                  object.size(),
                  object.lastModified(),
                  ARCHIVES.contains(String.valueOf(object.storageClassAsString()))));
        }
      }
      if (!page.isTruncated()) {
        entries.sort(Comparator.comparing(Entry::name));
        return entries;
      }
      if (page.nextContinuationToken() == null || page.nextContinuationToken().equals(token)) {
        throw invalidReply(prefix, "a partial listing that cannot be continued");
      }
      if (entries.size() >= ENTRIES_MAX) {
        throw new StoreException(
            Kind.PERMANENT,
            addressOf(prefix)
                + " contains more than "
                + ENTRIES_MAX
                + " objects. Give the backup a prefix of its own");
      }
      token = page.nextContinuationToken();
    }
  }

  @Override
  public void delete(String name) throws StoreException {
    try {
      send(
          name,
          "s3:DeleteObject",
          signed ->
              client.deleteObject(request ->
                  request.bucket(address.bucket()).key(keyOf(name)).overrideConfiguration(signed)));
    } catch (StoreException failure) {
      if (failure.kind() != Kind.MISSING) {
        throw failure;
      }
    }
  }

  @Override
  public boolean unquoteVersions() {
    boolean before = quotesVersions;
    quotesVersions = false;
    return before;
  }

  @Override
  public String addressOf(String name) {
    return address + name;
  }

  @Override
  public void close() {
    client.close();
    credentials.close();
  }

  private <T> T send(String name, String permission, Request<T> request) throws StoreException {
    AwsCredentials keys = credentials.resolve();
    try {
      return request.send(
          AwsRequestOverrideConfiguration.builder()
              .credentialsProvider(StaticCredentialsProvider.create(keys))
              .build());
    } catch (RuntimeException failure) {
      throw failures.of(failure, addressOf(name), permission, keys);
    }
  }

  /**
   * Retries a large transfer that timed out, each time with a longer timeout, provided that the
   * store still answers small requests.
   */
  private <T> Request<T> withAdaptiveTimeout(String name, LongSupplier size, Request<T> request) {
    return signed -> {
      while (true) {
        Duration allowed = deadline.current();
        long startNanos = System.nanoTime();
        try {
          T result = request.send(signed.toBuilder().apiCallTimeout(allowed).build());
          if (size.getAsLong() >= TransferDeadline.LARGE_BYTES) {
            deadline.completed(size.getAsLong(), Duration.ofNanos(System.nanoTime() - startNanos));
          }
          return result;
        } catch (ApiCallTimeoutException timeout) {
          if (size.getAsLong() < TransferDeadline.LARGE_BYTES
              || !isResponsive(name, signed)
              || !deadline.extend(allowed)) {
            throw timeout;
          }
        }
      }
    };
  }

  private boolean isResponsive(String name, AwsRequestOverrideConfiguration signed) {
    try {
      var _ = etagOf(name, signed);
      return true;
    } catch (SdkException failure) {
      return failure instanceof S3Exception;
    }
  }

  private String etagOf(String name, AwsRequestOverrideConfiguration signed) {
    return client
        .headObject(
            head -> head.bucket(address.bucket()).key(keyOf(name)).overrideConfiguration(signed))
        .eTag();
  }

  private GetObjectRequest.Builder getRequest(String name, AwsRequestOverrideConfiguration signed) {
    return GetObjectRequest.builder()
        .bucket(address.bucket())
        .key(keyOf(name))
        .overrideConfiguration(signed);
  }

  /**
   * Reads a response body. Runs inside the SDK's call, so that the request timeout also covers the
   * body.
   */
  private Content content(String name, GetObjectResponse reply, InputStream body, int bytesMax)
      throws IOException {
    String version = version(name, reply.eTag());
    Long length = reply.contentLength();
    if (length == null || length > Math.min(bytesMax, OBJECT_BYTES_MAX)) {
      throw invalidReply(name, length == null ? "no Content-Length" : "more bytes than expected");
    }
    byte[] bytes = new byte[length.intValue()];
    if (body.readNBytes(bytes, 0, bytes.length) < bytes.length) {
      throw new IOException("the reply ended early");
    }
    return new Content(bytes, version);
  }

  private String version(String name, @Nullable String tag) throws StoreException {
    if (tag == null) {
      throw invalidReply(name, "no ETag");
    }
    return tag;
  }

  private StoreException invalidReply(String name, String what) {
    return new StoreException(
        Kind.PERMANENT,
        addressOf(name)
            + ": "
            + failures.endpoint()
            + " does not reply like an S3 API: it sent "
            + what
            + ". Check --endpoint");
  }

  private String keyOf(String name) {
    return address.prefix() + name;
  }
}
