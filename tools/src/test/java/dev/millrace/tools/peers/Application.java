package dev.millrace.tools.peers;

/** A program that uses one client library, and reads from replicas if that library can. */
interface Application extends AutoCloseable {
  String get(String key);

  void set(String key, String value);

  @Override
  void close();
}
