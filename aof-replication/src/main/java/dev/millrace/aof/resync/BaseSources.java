package dev.millrace.aof.resync;

/**
 * The bases that a master could send to a returning replica.
 *
 * @param newestOffset the offset of its newest base; {@link #NONE} if it has none to send
 * @param newestBytes the size of that base
 * @param nextBytes the estimated size of a new base; {@link #NONE} if it cannot write one
 * @param savingMin the least number of bytes that a base must save
 */
public record BaseSources(long newestOffset, long newestBytes, long nextBytes, long savingMin) {
  public static final long NONE = -1;
}
