package dev.millrace.tools.compare;

/** The result for one key, from the best to the worst. */
enum Verdict {
  EQUAL("equal"),
  DOCUMENTED("documented difference"),
  EXPIRES_LATER("expires later"),
  NOT_COMPARED("not compared"),
  DIFFERENT("differs");

  final String label;

  Verdict(String label) {
    this.label = label;
  }
}
