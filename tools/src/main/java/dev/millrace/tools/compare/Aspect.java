package dev.millrace.tools.compare;

/** A part of a value that is compared on its own, so that a difference can be named. */
enum Aspect {
  VALUE("the value"),
  FIELD_EXPIRIES("the expiries of fields"),
  LAST_ID("the last ID"),
  GROUPS("the consumer groups"),
  PENDING("the pending entries"),
  STREAM_COUNTERS("counters, or consumers without pending entries"),
  HYPERLOGLOG_BYTES("the encoding or cached count of a HyperLogLog"),
  SETTINGS("the settings"),
  DUPLICATE_POLICY("the duplicate policy"),
  LABELS("the labels"),
  RULES("the compaction rules"),
  SAMPLES("the samples"),
  LAST_SAMPLE("the last sample"),
  TOP_LENGTH("the number of listed items"),
  TOP_ITEMS("the listed items"),
  ESTIMATES("the estimates"),
  SERIALIZATION("the DUMP payload");

  final String text;

  Aspect(String text) {
    this.text = text;
  }
}
