package dev.millrace.bench.load;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * One pipeline of requests, encoded once before timing starts. Before each send, only the digits in
 * the key names are overwritten.
 *
 * <p>Owned by: one generator thread.
 */
final class RequestBatch {
  private static final int DIGITS = 12;
  private static final int GROUP = 10_000;

  /** Lookup table from each number below 10,000 to its four ASCII digits, packed little-endian. */
  private static final int[] FOUR_DIGITS = new int[GROUP];

  static {
    for (int i = 0; i < GROUP; i++) {
      int text = 0;
      for (int digit = 0, rest = i; digit < 4; digit++, rest /= 10) {
        text = text << 8 | '0' + rest % 10;
      }
      FOUR_DIGITS[i] = text;
    }
  }

  private final ByteBuffer bytes;
  private final int[] numbersAt;
  private final KeyDraw keys;

  /**
   * Encodes a batch of requests, using the templates of a {@link Form} in rotation.
   *
   * @param first the index of the template to start with
   * @param value the ASCII text that replaces {@code $} in every request
   */
  RequestBatch(Form form, int first, int requests, String value, KeyDraw keys) {
    StringBuilder text = new StringBuilder();
    List<Integer> numbers = new ArrayList<>();
    for (int i = first; i < first + requests; i++) {
      text.append('*').append(form.arguments(i).size()).append("\r\n");
      for (String word : form.arguments(i)) {
        String argument = word.equals("$") ? value : word.replace("#", "0".repeat(DIGITS));
        text.append('$').append(argument.length()).append("\r\n");
        if (word.endsWith("#")) {
          numbers.add(text.length() + argument.length() - DIGITS);
        }
        text.append(argument).append("\r\n");
      }
    }
    byte[] encoded = text.toString().getBytes(StandardCharsets.US_ASCII);
    this.bytes = ByteBuffer.allocateDirect(encoded.length).order(ByteOrder.LITTLE_ENDIAN);
    this.bytes.put(encoded).flip();
    this.numbersAt = numbers.stream().mapToInt(Integer::intValue).toArray();
    this.keys = keys;
  }

  /** Fills in new random keys and returns the rewound buffer for the caller to write. */
  ByteBuffer withNewKeys() {
    for (int at : numbersAt) {
      long key = keys.next();
      int low = (int) (key % ((long) GROUP * GROUP));
      bytes.putInt(at, FOUR_DIGITS[(int) (key / ((long) GROUP * GROUP))]);
      bytes.putInt(at + 4, FOUR_DIGITS[low / GROUP]);
      bytes.putInt(at + 8, FOUR_DIGITS[low % GROUP]);
    }
    return bytes.rewind();
  }

  /** The unwritten remainder of the batch. */
  ByteBuffer rest() {
    return bytes;
  }
}
