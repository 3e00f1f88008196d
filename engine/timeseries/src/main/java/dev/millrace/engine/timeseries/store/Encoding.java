package dev.millrace.engine.timeseries.store;

/** How a series stores its samples. */
public enum Encoding {
  UNCOMPRESSED(1),
  COMPRESSED(2);

  /** The number in an RDB. */
  final byte code;

  Encoding(int code) {
    this.code = (byte) code;
  }
}
