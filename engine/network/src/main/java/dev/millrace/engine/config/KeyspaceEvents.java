package dev.millrace.engine.config;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The flags of {@code notify-keyspace-events}, which select the keyspace notifications to publish.
 * Each letter in the directive has a bit mask in this class.
 */
public final class KeyspaceEvents {
  /** Flag K: publish the event name on the key's channel. */
  public static final int KEYSPACE = 1;

  /** Flag E: publish the key name on the event's channel. */
  public static final int KEYEVENT = 1 << 1;

  public static final int GENERIC = 1 << 2;
  public static final int STRING = 1 << 3;
  public static final int LIST = 1 << 4;
  public static final int SET = 1 << 5;
  public static final int HASH = 1 << 6;
  public static final int ZSET = 1 << 7;
  public static final int EXPIRED = 1 << 8;
  public static final int EVICTED = 1 << 9;
  public static final int STREAM = 1 << 10;
  public static final int KEY_MISS = 1 << 11;
  public static final int MODULE = 1 << 13;
  public static final int NEW = 1 << 14;
  public static final int OVERWRITTEN = 1 << 15;
  public static final int TYPE_CHANGED = 1 << 16;

  /**
   * Flag a: events on arrays. Millrace has no array type, but accepts the flag so that Redis 8.8
   * configuration files load.
   */
  private static final int ARRAY = 1 << 17;

  /** Flag S: publish the event name and the changed hash fields on the key's channel. */
  public static final int SUBKEYSPACE = 1 << 18;

  /** Flag T: publish the key name and the changed hash fields on the event's channel. */
  public static final int SUBKEYEVENT = 1 << 19;

  /** Flag I: publish the event name on one channel per changed hash field. */
  public static final int SUBKEYSPACE_ITEM = 1 << 20;

  /**
   * Flag V: publish the changed hash fields on a channel named after both the event and the key.
   */
  public static final int SUBKEYSPACE_EVENT = 1 << 21;

  /** Mask of all flags that enable notifications about hash fields. */
  public static final int SUBKEYS =
      SUBKEYSPACE | SUBKEYEVENT | SUBKEYSPACE_ITEM | SUBKEYSPACE_EVENT;

  /** All classes that the letter A stands for. */
  public static final int ALL =
      GENERIC | STRING | LIST | SET | HASH | ZSET | EXPIRED | EVICTED | STREAM | MODULE;

  private static final String LETTERS = "g$lshzxetdnaoc";
  private static final int[] CLASSES = {
    GENERIC,
    STRING,
    LIST,
    SET,
    HASH,
    ZSET,
    EXPIRED,
    EVICTED,
    STREAM,
    MODULE,
    NEW,
    ARRAY,
    OVERWRITTEN,
    TYPE_CHANGED
  };

  private KeyspaceEvents() {}

  /** Converts between letters and flag bits. Letters are written in the same order as in Redis. */
  record Format(Supplier<RedisVersion> version) implements ValueDirective.Format<Integer> {
    private static ConfigException invalidClass() {
      return new ConfigException("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
    }

    @Override
    public Integer parse(List<String> words, @Nullable Integer before, Integer current)
        throws ConfigException {
      if (words.size() != 1) {
        throw new ConfigException("wrong number of arguments");
      }
      int flags = 0;
      for (char letter : words.get(0).toCharArray()) {
        int known = LETTERS.indexOf(letter);
        if (known >= 0) {
          flags |= CLASSES[known];
          continue;
        }
        flags |=
            switch (letter) {
              case 'A' -> ALL;
              case 'K' -> KEYSPACE;
              case 'E' -> KEYEVENT;
              case 'm' -> KEY_MISS;
              case 'S' -> SUBKEYSPACE;
              case 'T' -> SUBKEYEVENT;
              case 'I' -> SUBKEYSPACE_ITEM;
              case 'V' -> SUBKEYSPACE_EVENT;
              default -> throw invalidClass();
            };
      }
      if ((flags & SUBKEYS) != 0 && version.get().isRedis70()) {
        throw invalidClass();
      }
      return flags;
    }

    @Override
    public String text(Integer value) {
      StringBuilder letters = new StringBuilder();
      if ((value & ALL) == ALL) {
        letters.append('A');
        // The flag 'A' (all) does not cover 'o' (overwritten) or 'c' (type changed), so print those
        // two as well. Redis does not print them here, so its CONFIG REWRITE loses them.
        append(letters, value, OVERWRITTEN, 'o');
        append(letters, value, TYPE_CHANGED, 'c');
      } else {
        for (int i = 0; i < CLASSES.length; i++) {
          if ((value & CLASSES[i]) != 0) {
            letters.append(LETTERS.charAt(i));
          }
        }
      }
      append(letters, value, KEYSPACE, 'K');
      append(letters, value, KEYEVENT, 'E');
      append(letters, value, KEY_MISS, 'm');
      append(letters, value, SUBKEYSPACE, 'S');
      append(letters, value, SUBKEYEVENT, 'T');
      append(letters, value, SUBKEYSPACE_ITEM, 'I');
      append(letters, value, SUBKEYSPACE_EVENT, 'V');
      return letters.toString();
    }

    private static void append(StringBuilder to, int flags, int flag, char letter) {
      if ((flags & flag) != 0) {
        to.append(letter);
      }
    }

    @Override
    public List<Directive.FileLine> lines(String name, Integer value, Integer initial) {
      String line = name + " " + ConfigSyntax.quote(text(value));
      return List.of(new Directive.FileLine(line, !value.equals(initial)));
    }
  }
}
