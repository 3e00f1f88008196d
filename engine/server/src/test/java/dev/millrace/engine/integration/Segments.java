package dev.millrace.engine.integration;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Test helpers for reading AOF segment files. */
public final class Segments {
  private static final String PREFIX = "stream-";
  private static final String SUFFIX = ".aof";

  private Segments() {}

  /** Returns the segment files, oldest first. */
  public static List<Path> of(Path logDirectory) throws IOException {
    try (Stream<Path> files = Files.list(logDirectory)) {
      return files.filter(file -> name(file).startsWith(PREFIX)).sorted().toList();
    }
  }

  /** Returns the replication offset of a segment's first byte, parsed from its file name. */
  public static long start(Path segment) {
    String name = name(segment);
    return Long.parseLong(name.substring(PREFIX.length(), name.length() - SUFFIX.length()));
  }

  /** Returns the concatenated contents of all segments. */
  public static byte[] bytes(Path logDirectory) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Path segment : of(logDirectory)) {
      all.writeBytes(Files.readAllBytes(segment));
    }
    return all.toByteArray();
  }

  /** Returns the replication offset just after the AOF's last byte. */
  public static long end(Path logDirectory) throws IOException {
    Path last = of(logDirectory).getLast();
    return start(last) + Files.size(last);
  }

  /** Streams the AOF from the given offset, which must not precede the first segment. */
  public static InputStream from(long offset, Path logDirectory) throws IOException {
    List<InputStream> files = new ArrayList<>();
    List<Path> segments = of(logDirectory);
    for (Path segment : segments) {
      files.add(Files.newInputStream(segment));
    }
    InputStream all =
        new BufferedInputStream(new SequenceInputStream(Collections.enumeration(files)));
    all.skipNBytes(offset - start(segments.getFirst()));
    return all;
  }

  private static String name(Path file) {
    return file.getFileName().toString();
  }
}
