package dev.millrace.engine.client;

/**
 * The errors that one Millrace program sends and another recognizes by more than their code. The
 * two may be of different releases, so a text that is reworded must still be recognized in its
 * former form.
 */
public final class ErrorTexts {
  /** Begins the refusal of a FAILOVER by the promotion rule. A Sentinel then does not promote. */
  public static final String FAILOVER_TARGET_NOT_READY = "ERR FAILOVER target replica is not ready";

  /** Begins the reply to a REPLCONF option that a server lacks, as in Redis. */
  public static final String UNKNOWN_REPLCONF_OPTION = "ERR Unrecognized REPLCONF option";

  private static final String OFFSET = "ERR offset ";
  private static final String HAS_PASSED = " has passed";
  private static final String NO_DIGEST = "ERR cannot compute the digest: ";

  private ErrorTexts() {}

  /** The error for a request that names an offset below the dataset's. */
  public static String offsetPassed(long offset, long datasetOffset) {
    return OFFSET + offset + HAS_PASSED + ", the dataset is at offset " + datasetOffset;
  }

  /** Recognizes {@link #offsetPassed}. */
  public static boolean isOffsetPassed(String error) {
    return error.startsWith(OFFSET) && error.contains(HAS_PASSED);
  }

  /** The error for a digest whose snapshot could not start or did not finish. */
  public static String noDigest(String why) {
    return NO_DIGEST + why;
  }

  /** Recognizes {@link #noDigest}. */
  public static boolean isNoDigest(String error) {
    return error.startsWith(NO_DIGEST);
  }
}
