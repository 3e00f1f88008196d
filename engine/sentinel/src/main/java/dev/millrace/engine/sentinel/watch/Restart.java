package dev.millrace.engine.sentinel.watch;

/**
 * A restart of a master.
 *
 * @param before its last report before the restart
 * @param lostAt when it was found to have lost data; {@link Clock#NEVER} until then
 */
record Restart(InfoReport before, long at, long lostAt) {
  boolean hasLostData() {
    return lostAt != Clock.NEVER;
  }
}
