package dev.millrace.engine.promotion;

import org.jspecify.annotations.Nullable;

/**
 * What is known about a replica that may be promoted. Times are measured up to now; {@link
 * PromotionRule} deducts the time since the master was last alive.
 *
 * @param dataAgeMillis the time since the dataset last had every write of the master; may be {@link
 *     #UNKNOWN} or {@link #UNBOUNDED}
 * @param linkDownMillis the time since the replica last heard from its master; may be {@link
 *     #UNBOUNDED}
 * @param lagMillis like the age, but writes count once they are received
 * @param lagLimitMillis the lag beyond which the replica is stale, or {@link
 *     PromotionRule#NO_LIMIT}
 * @param writeObstacle why the replica could not accept writes as a master, or null
 */
public record ReplicaFacts(
    Content content,
    long dataAgeMillis,
    long linkDownMillis,
    long lagMillis,
    long lagLimitMillis,
    @Nullable String writeObstacle) {
  /** No bound is known, and nothing suggests that the data is old. */
  public static final long UNKNOWN = -1;

  /** The time may be arbitrarily long. */
  public static final long UNBOUNDED = Long.MAX_VALUE / 4;

  /** The write obstacle of another server, whose cause only that server knows. */
  public static final String REMOTE_OBSTACLE = "see replica_write_obstacle in its INFO";

  /** How the dataset relates to the master's. */
  public enum Content {
    /** It has the master's writes up to the replica's offset. */
    COMPLETE,

    /** It has those writes, apart from data of unsupported types. */
    SKIPPED_DATA,

    /** It is not known to come from this master, as on a former master or an empty server. */
    NEVER_SYNCED,

    /** It lacks writes that the replica's offset includes, or the replica cannot serve it. */
    INCOMPLETE
  }

  /** Adds a finding about the dataset. The worse of the two applies. */
  public ReplicaFacts with(Content found) {
    Content worse = found.compareTo(content) > 0 ? found : content;
    return new ReplicaFacts(
        worse, dataAgeMillis, linkDownMillis, lagMillis, lagLimitMillis, writeObstacle);
  }

  /** Raises a known age to at least {@code millis}. */
  public ReplicaFacts withAgeAtLeast(long millis) {
    long age = dataAgeMillis == UNKNOWN ? UNKNOWN : Math.max(dataAgeMillis, millis);
    return new ReplicaFacts(content, age, linkDownMillis, lagMillis, lagLimitMillis, writeObstacle);
  }

  /** Formats an age other than {@link #UNKNOWN} for a message. */
  public static String describeAge(long millis) {
    return millis >= UNBOUNDED
        ? "of unknown age"
        : "up to " + Math.ceilDiv(millis, 1000) + " s old";
  }
}
