package dev.millrace.tools.store;

import java.time.Instant;
import java.util.List;

/**
 * Named objects that are replaced atomically, as in an S3 bucket. Names are relative to the store's
 * address, and use {@code /} as a separator. Every call sees the writes that were completed before
 * it.
 *
 * <p>Thread-safe. Calls block, and have a deadline.
 */
public interface ObjectStore extends AutoCloseable {
  /** The size limit of one read or write, because the data is held in memory. */
  int OBJECT_BYTES_MAX = 128 << 20;

  /** Reads a whole object. */
  Content get(String name) throws StoreException;

  /**
   * Reads a byte range of an object. {@code length} must be at least 1. Returns fewer bytes, or
   * none, only at the end of the object.
   */
  Content get(String name, long position, int length) throws StoreException;

  /** Writes an object if the condition holds, and returns its version. */
  String put(String name, byte[] bytes, Condition condition) throws StoreException;

  /** Lists the objects whose names begin with the prefix, at any depth, sorted by name. */
  List<Entry> list(String prefix) throws StoreException;

  /** Deletes an object, if it exists. */
  void delete(String name) throws StoreException;

  /**
   * Makes later conditional requests send their ETags without quotes. Ceph RGW and DigitalOcean
   * Spaces require this.
   *
   * @return false if the call had no effect
   */
  default boolean unquoteVersions() {
    return false;
  }

  /** The full address of an object, for messages. */
  String addressOf(String name);

  @Override
  void close();

  /**
   * The result of a read.
   *
   * @param bytes the whole object, or the requested range
   * @param version the version (ETag) of the whole object. Writing the same content again may
   *     produce the same version
   */
  @SuppressWarnings("ArrayRecordComponent") // The array is too large to copy, and never compared.
  record Content(byte[] bytes, String version) {}

  /**
   * An object in a listing.
   *
   * @param name relative to the store's address
   * @param sizeBytes its length
   * @param modified when it was written, by the store's clock
   * @param isArchived whether its storage class allows no immediate read
   */
  record Entry(String name, long sizeBytes, Instant modified, boolean isArchived) {}

  /** What must be true of an object for a write to take effect. */
  sealed interface Condition {
    /** The write is unconditional. */
    Condition NONE = new None();

    /** The object must not exist ({@code If-None-Match: *}). */
    Condition ABSENT = new Absent();

    /** See {@link #NONE}. */
    record None() implements Condition {}

    /** See {@link #ABSENT}. */
    record Absent() implements Condition {}

    /**
     * The object must exist and have this version ({@code If-Match}).
     *
     * @param version a version that an earlier read or write returned
     */
    record Version(String version) implements Condition {}
  }
}
