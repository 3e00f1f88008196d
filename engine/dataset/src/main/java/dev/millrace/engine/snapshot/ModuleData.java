package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.ModuleRdb;
import java.io.IOException;

/** Skips module data in an RDB. The encoding is self-delimiting, so the module is not needed. */
final class ModuleData {
  private static final int CLASS_BYTES = 4;

  private ModuleData() {}

  /**
   * Skips a module's aux data, which belongs to no key, and reports it if it defines anything. A
   * module without definitions writes no fields, or counts of zero.
   */
  static void skipAux(RdbInput in, RdbVisitor visitor) throws IOException {
    long id = in.readNumber("a module's identity");
    // The first field only says whether the data precedes or follows the keys.
    in.skipLength("module data");
    in.skipLength("module data");
    if (skip(in)) {
      visitor.moduleData(ModuleRdb.name(id));
    }
  }

  /** Skips the module metadata of the next key (Redis 8.6 and later). */
  static void skipKeyMetadata(RdbInput in) throws IOException {
    for (long left = in.readLength("a key's metadata"); left > 0; left--) {
      in.skip(CLASS_BYTES, "a key's metadata");
      skip(in);
    }
  }

  /** Skips fields, and returns whether any is not the integer 0. */
  private static boolean skip(RdbInput in) throws IOException {
    boolean hasContent = false;
    while (true) {
      long at = in.offset();
      long opcode = in.readLength("module data");
      if (opcode == RdbFormat.MODULE_EOF) {
        return hasContent;
      } else if (opcode == RdbFormat.MODULE_SIGNED || opcode == RdbFormat.MODULE_UNSIGNED) {
        hasContent |= in.readNumber("module data") != 0;
        continue;
      } else if (opcode == RdbFormat.MODULE_FLOAT) {
        in.skip(Float.BYTES, "module data");
      } else if (opcode == RdbFormat.MODULE_DOUBLE) {
        in.skip(Double.BYTES, "module data");
      } else if (opcode == RdbFormat.MODULE_STRING) {
        in.skipString("module data");
      } else {
        throw new RdbFormatException("unknown module opcode " + opcode, at);
      }
      hasContent = true;
    }
  }
}
