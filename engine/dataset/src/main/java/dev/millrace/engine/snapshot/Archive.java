package dev.millrace.engine.snapshot;

import java.util.Locale;

/** The compressed formats in which backups of an RDB file are commonly kept. */
public enum Archive {
  GZ(0x1f8b, "gzip -d"),
  ZST(0x28b5, "zstd -d"),
  XZ(0xfd37, "xz -d"),
  BZ2(0x425a, "bzip2 -d"),
  LZ4(0x0422, "lz4 -d"),
  ZIP(0x504b, "unzip");

  /** The first two bytes of such a file. */
  final int magic;

  private final String command;

  Archive(int magic, String command) {
    this.magic = magic;
    this.command = command;
  }

  /** The usual ending of the file's name. */
  public String suffix() {
    return "." + name().toLowerCase(Locale.ROOT);
  }

  /** The cause and the next step, for a message about such a file. */
  public String advice() {
    return "it is a compressed %s file. Decompress it first, with %s".formatted(suffix(), command);
  }
}
