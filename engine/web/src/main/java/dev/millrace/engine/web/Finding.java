package dev.millrace.engine.web;

/**
 * A {@link Condition} that holds.
 *
 * @param subject the replica, master or group that it is about; empty for this server
 * @param text what is the matter, as sentences
 * @param isExpected whether it normally passes by itself, so that it is a fault only once its alert
 *     would fire
 */
record Finding(Condition condition, String subject, String text, boolean isExpected) {
  Finding(Condition condition, String text) {
    this(condition, "", text, false);
  }

  Finding about(String name) {
    return new Finding(condition, name, text, isExpected);
  }

  Finding expectedIf(boolean passesByItself) {
    return new Finding(condition, subject, text, passesByItself);
  }
}
