package dev.millrace.engine.persistence;

/**
 * Keys that DEBUG POPULATE has made: they are in no stream, so that only a base can hold them,
 * which is taken before the server ends.
 *
 * <p>Owned by: executor thread.
 */
final class UnloggedKeys {
  private final BaseRequests bases;
  private boolean exist;
  private boolean areAsked;

  UnloggedKeys(BaseRequests bases) {
    this.bases = bases;
  }

  /** Some were made. */
  void made() {
    exist = true;
    areAsked = false;
  }

  /** Has them kept; true until that is done, well or not. */
  boolean areBeingKept() {
    if (exist && !areAsked) {
      areAsked = true;
      bases.add();
      return true;
    }
    boolean isUnderWay = exist && (bases.isToCome() || bases.isUnderWay());
    exist = isUnderWay;
    return isUnderWay;
  }
}
