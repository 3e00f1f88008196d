package dev.millrace.tools.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;
import com.google.gson.stream.JsonReader;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.util.function.IntToLongFunction;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Digests the compact JSON that a server has sent, as pairs of a location and a value. A location
 * is the hash of its parent's and of a name or an index. The order of members and the spelling of
 * numbers and escapes do not count, because JSON modules differ in them.
 *
 * <p>Owned by: one thread.
 */
final class JsonDigest {
  private static final Pattern INTEGER = Pattern.compile("0|-?[1-9]\\d{0,19}");

  /** Matches an escaped backslash, or a run of escapes of characters beyond ASCII. */
  private static final Pattern ESCAPES =
      Pattern.compile("\\\\\\\\|(?:\\\\u(?!00[0-7])\\p{XDigit}{4})++");

  private final JsonReader json;
  private final Reading into;

  /** The text has one char per byte, and stays so, because it need not be valid UTF-8. */
  JsonDigest(String text, Reading into) {
    json = new JsonReader(new StringReader(ESCAPES.matcher(text).replaceAll(JsonDigest::asBytes)));
    json.setNestingLimit(Integer.MAX_VALUE);
    this.into = into;
  }

  private static String asBytes(MatchResult escapes) {
    String spelled = escapes.group();
    if (spelled.charAt(1) != 'u') {
      return Matcher.quoteReplacement(spelled);
    }
    String chars = JsonParser.parseString('"' + spelled + '"').getAsString();
    return new String(chars.getBytes(UTF_8), ISO_8859_1);
  }

  /** Digests the elements of the array that comes next. */
  void elements(IntToLongFunction locationOfIndex) {
    try {
      json.beginArray();
      for (int i = 0; json.hasNext(); i++) {
        value(locationOfIndex.applyAsLong(i));
      }
      json.endArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void value(long location) throws IOException {
    switch (json.peek()) {
      case BEGIN_ARRAY -> {
        into.add(Aspect.VALUE, location, '[');
        elements(i -> Reading.hash(location, i));
      }
      case BEGIN_OBJECT -> {
        into.add(Aspect.VALUE, location, '{');
        json.beginObject();
        while (json.hasNext()) {
          value(Reading.hash(location, json.nextName()));
        }
        json.endObject();
      }
      case STRING -> into.add(Aspect.VALUE, location, '"', json.nextString());
      case NUMBER -> into.add(Aspect.VALUE, location, normalized(json.nextString()));
      case BOOLEAN -> into.add(Aspect.VALUE, location, Boolean.toString(json.nextBoolean()));
      default -> {
        json.nextNull();
        into.add(Aspect.VALUE, location, "null");
      }
    }
  }

  private static String normalized(String number) {
    boolean isExact =
        INTEGER.matcher(number).matches()
            && new BigInteger(number).bitLength() <= (number.startsWith("-") ? 63 : 64);
    return isExact ? number : Double.toString(Double.parseDouble(number));
  }
}
