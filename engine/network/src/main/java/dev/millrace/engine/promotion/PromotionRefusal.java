package dev.millrace.engine.promotion;

/**
 * Why a replica must not be promoted.
 *
 * @param explanation the reason as a clause about the replica, with the values that decided
 * @param override the command that promotes the replica anyway
 */
public record PromotionRefusal(PromotionRule.Reason reason, String explanation, String override) {
  /** The text for a reply or the server log. */
  public String message() {
    return explanation
        + ". "
        + override
        + " promotes it anyway, and discards any writes that it lacks";
  }
}
