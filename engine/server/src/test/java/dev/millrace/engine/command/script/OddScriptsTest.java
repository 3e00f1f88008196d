package dev.millrace.engine.command.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.command.SideBySide;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Fuzzes scripts with unusual bytes and compares the replies with a real Redis. */
@Tag("server")
class OddScriptsTest {
  private static final long SEED = 20_261_218;

  private static final String[] FIRST_LINE = {
    "#!",
    "lua",
    "#!lua",
    " ",
    " ",
    "\t",
    "\r",
    "\0",
    "\"",
    "'",
    "\\",
    "\\x00",
    "\\xff",
    "\u00ff",
    "\u00c3(",
    "name=",
    " name=a",
    "flags=",
    " flags=no-writes",
    ",",
    "allow-oom",
    "=",
    "a",
    "%s"
  };

  private static final String[] CODE = {
    "return ",
    "1",
    "'a\0b'",
    "\0",
    "\u00ff",
    "{",
    "}",
    "[[",
    "]]",
    "[=[",
    "]=]",
    "--",
    "\n",
    "\r",
    "\"",
    "'",
    "\\",
    "\\0",
    "\\300",
    "\u001b",
    "local a = ",
    "a",
    "(",
    ")",
    "...",
    "%d",
    "end",
    "0x",
    "redis.error_reply('a\0b')",
    "redis.status_reply('\u00ff\0')",
    "redis.call('ec\0ho', 'a')",
    "redis.sha1hex('\0')",
    "error('a\0b')",
    "loadstring('return \0', 'na\0me')",
    "_G['\0']",
    "{err='a\0b'}",
    "{err='\0'}",
    "{ok='\0a'}",
    "{big_number='1\0'}",
    "{double='1\0'}",
    "{verbatim_string={format='t\0t',string='a\0'}}",
    "redis.call('set', '\0', '\255', 'a\0b')",
    "redis.call('xa\0dd')",
    "cjson.decode('{\0')",
    "cjson.decode('\0')",
    "tonumber('1\0')",
    "string.format('%s|%5s', '\0', 'a\0')",
    "redis.log(4, '\0')",
    "redis.acl_check_cmd('\0')"
  };

  private static String text(
      SplittableRandom random, String begin, String[] pieces, int maxPieces) {
    StringBuilder text = new StringBuilder(begin);
    for (int i = random.nextInt(maxPieces); i > 0; i--) {
      text.append(pieces[random.nextInt(pieces.length)]);
    }
    return text.toString();
  }

  private static List<String> differences(SideBySide both, Object... command) {
    String ours = both.ourReply(0, command);
    String theirs = both.theirReply(0, command);
    if (ours.equals(theirs)) {
      return List.of();
    }
    byte[] script = (byte[]) command[command[0].equals("EVAL") ? 1 : command.length - 1];
    return List.of(
        "%s %s%n   ours %s%n theirs %s"
            .formatted(
                command[0],
                new String(script, StandardCharsets.ISO_8859_1)
                    .replace("\0", "<0>")
                    .replace("\r", "<r>"),
                ours.strip(),
                theirs.strip()));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  @Test
  void shouldParseAnyShebangLineAsRedisDoes() {
    SplittableRandom random = new SplittableRandom(SEED);
    List<String> differences = new ArrayList<>();
    try (SideBySide both = new SideBySide("seed " + SEED, SEED, 1)) {
      for (int i = 0; i < 1500; i++) {
        String line = text(random, random.nextInt(8) == 0 ? "" : "#!lua", FIRST_LINE, 7);
        differences.addAll(differences(both, "SCRIPT", "LOAD", bytes(line + "\nreturn 1")));
        differences.addAll(
            differences(
                both,
                "FUNCTION",
                "LOAD",
                "REPLACE",
                bytes(line + "\nredis.register_function('f', function() return 1 end)")));
      }
    }
    assertThat(differences).isEmpty();
  }

  @Test
  void evalShouldMatchRedisOnScriptsThatContainUnusualBytes() {
    SplittableRandom random = new SplittableRandom(SEED);
    List<String> differences = new ArrayList<>();
    try (SideBySide both = new SideBySide("seed " + SEED, SEED, 1)) {
      for (int i = 0; i < 3000; i++) {
        String code = text(random, "return ", CODE, 5);
        differences.addAll(differences(both, "EVAL", bytes(code), 0));
      }
    }
    assertThat(differences).isEmpty();
  }

  @Test
  void shouldGuardAgainstLuaOverflowsAndMetatableTampering() {
    try (CommandRunner runner = new CommandRunner(SEED)) {
      for (String range : List.of("1, 2147483647", "-2147483648, 2147483647", "0, 100000000")) {
        assertThat(runner.wire("EVAL", "return unpack({}, " + range + ")", 0))
            .startsWith("-ERR user_script:1: too many results to unpack");
      }
      assertThat(runner.wire("EVAL", "return bit.tohex(-1, -2147483648)", 0))
          .isEqualTo("$8\r\nFFFFFFFF\r\n");
      assertThat(
              runner.wire(
                  "EVAL",
                  "return {getmetatable(1), getmetatable(true), getmetatable(type),"
                      + " getmetatable(cjson.null), #ARGV}",
                  0))
          .isEqualTo("*0\r\n");
      for (String change :
          List.of("getmetatable('').__add = type", "getmetatable('').__index.len = type")) {
        assertThat(runner.wire("EVAL", change, 0))
            .startsWith("-ERR user_script:1: Attempt to modify a readonly table");
      }
    }
  }
}
