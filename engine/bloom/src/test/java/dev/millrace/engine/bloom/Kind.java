package dev.millrace.engine.bloom;

import java.util.SplittableRandom;
import java.util.regex.Pattern;

/**
 * Commands for each type. In a template, {@code @} is a key, {@code #} a random number and {@code
 * %} a size.
 */
enum Kind {
  BLOOM(
      "BF.RESERVE @ 0.01 %",
      "BF.MADD @ # # #;BF.INSERT @ NONSCALING EXPANSION 3 ERROR 0.5 ITEMS #", "BF.EXISTS @ #"),
  CUCKOO(
      "CF.RESERVE @ % EXPANSION 2",
      "CF.INSERT @ ITEMS # #;CF.ADDNX @ #;CF.ADD @ x;CF.DEL @ x;CF.DEL @ x;CF.DEL @ #",
      "CF.COUNT @ #"),
  COUNT_MIN(
      "CMS.INITBYDIM @ % 2",
      "CMS.INCRBY @ # # # 1;CMS.INCRBY @ # 1;CMS.MERGE @ 1 @", "CMS.QUERY @ #"),
  TOP_K("TOPK.RESERVE @ % % 2 0.9", "TOPK.ADD @ # # #;TOPK.INCRBY @ # # # -1", "TOPK.COUNT @ #"),
  T_DIGEST(
      "TDIGEST.CREATE @ COMPRESSION %",
      "TDIGEST.ADD @ # # -0 0 #.# #;TDIGEST.ADD @ #;TDIGEST.MERGE @ 1 @ OVERRIDE",
      "TDIGEST.QUANTILE @ 0.#");

  private final String creation;
  private final String writes;
  private final String read;

  Kind(String creation, String writes, String read) {
    this.creation = creation;
    this.writes = writes;
    this.read = read;
  }

  String create(String key, long size) {
    return creation.replace("@", key).replace("%", Long.toString(size));
  }

  String add(String key, SplittableRandom random) {
    return fill(writes.split(";", -1)[0], key, random);
  }

  String write(String key, SplittableRandom random) {
    String[] all = writes.split(";", -1);
    return fill(all[random.nextInt(all.length)], key, random);
  }

  String read(String key, SplittableRandom random) {
    return fill(read, key, random);
  }

  private static String fill(String template, String key, SplittableRandom random) {
    return Pattern.compile("#")
        .matcher(template.replace("@", key))
        .replaceAll(_ -> Integer.toString(random.nextInt(300)));
  }
}
