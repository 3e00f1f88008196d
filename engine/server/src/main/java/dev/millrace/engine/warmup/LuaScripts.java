package dev.millrace.engine.warmup;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;

/**
 * The scripts of the warm-up: a rate limiter, a job queue, a lock and a cache. Together they pass
 * each type of value between Lua, its codecs and commands.
 */
final class LuaScripts {
  static final Map<String, String> BY_NAME =
      Map.of(
          "limit",
          """
          local n = redis.call('INCR', KEYS[1])
          if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
          return n
          """,
          "add",
          """
          local options = cmsgpack.unpack(cmsgpack.pack(cjson.decode(ARGV[1])))
          local id = redis.call('INCR', 'job:id') % 200
          if redis.call('EXISTS', 'job:' .. id) == 1 then redis.call('DEL', 'job:' .. id) end
          redis.call('HMSET', 'job:' .. id, 'data', ARGV[2], 'options', cjson.encode(options),
            'time', options.time, 'share', options.share, 'parent', '')
          redis.call('LPUSH', KEYS[1], id)
          redis.call('ZADD', KEYS[2], options.time * 4096 + bit.band(id, 0xfff), id)
          redis.call('XADD', KEYS[3], 'MAXLEN', '~', 300, '*', 'event', 'added', 'id', id)
          return tostring(id)
          """,
          "take",
          """
          local due = redis.call('ZRANGEBYSCORE', KEYS[3], 0, '+inf', 'LIMIT', 0, 2)
          if #due > 0 then redis.call('ZREM', KEYS[3], unpack(due)) end
          local id = redis.call('RPOPLPUSH', KEYS[1], KEYS[2])
          if not id then return {0, 0} end
          redis.call('SET', 'job:' .. id .. ':lock', ARGV[1], 'PX', 30000)
          redis.call('HINCRBY', 'job:' .. id, 'attempts', 1)
          return {redis.call('HGETALL', 'job:' .. id), id, 0, false, true}
          """,
          "finish",
          """
          local id = redis.call('LINDEX', KEYS[1], -1) or '0'
          local job = redis.call('HMGET', 'job:' .. id, 'options', 'result', 'attempts')
          if redis.call('GET', 'job:' .. id .. ':lock') then
            redis.call('DEL', 'job:' .. id .. ':lock')
          end
          redis.call('LREM', KEYS[1], -1, id)
          redis.call('HSET', 'job:' .. id, 'result', cmsgpack.pack(cjson.decode(ARGV[1]), job[3]))
          redis.call('ZADD', KEYS[2], cjson.decode(job[1] or ARGV[1]).time, id)
          redis.call('ZREMRANGEBYRANK', KEYS[2], 0, -151)
          redis.call('XTRIM', KEYS[3], 'MAXLEN', '~', 300)
          if redis.call('SCARD', 'job:' .. id .. ':children') + redis.call('LLEN', KEYS[1]) > 0 then
            return redis.call('ZPOPMIN', KEYS[2])
          end
          return redis.status_reply(redis.call('TYPE', KEYS[2]).ok)
          """,
          "lock",
          """
          if redis.call('exists', KEYS[1]) == 0 or redis.call('hexists', KEYS[1], ARGV[2]) == 1 then
            redis.call('hincrby', KEYS[1], ARGV[2], 1)
            redis.call('pexpire', KEYS[1], ARGV[1])
            return nil
          end
          redis.call('publish', 'waiting', KEYS[1])
          return redis.call('pttl', KEYS[1])
          """,
          "cache",
          """
          local time = redis.call('time')
          local now = time[1] * 1000 + math.floor(time[2] / 1000)
          local stored = redis.pcall('hget', KEYS[1], ARGV[1])
          redis.call('hset', KEYS[1], ARGV[1], struct.pack('dLc0', now, #ARGV[2], ARGV[2]))
          redis.call('zadd', KEYS[2], now + math.random(1000), ARGV[1])
          if not stored then return redis.call('zscore', KEYS[2], ARGV[1]) end
          local written, value = struct.unpack('dLc0', stored)
          return string.format('%d:%s', now - written, value)
          """);

  static final String LIBRARY =
      """
      #!lua name=memos
      redis.register_function('remember', function(keys, arguments)
        return redis.call('SET', keys[1], cjson.encode(cjson.decode(arguments[1])), 'EX', 100)
      end)
      redis.register_function{
        function_name = 'recall',
        callback = function(keys) return redis.call('GET', keys[1]) end,
        flags = {'no-writes'}}
      """;

  private LuaScripts() {}

  static String text(String name) {
    return Objects.requireNonNull(BY_NAME.get(name), name);
  }

  static String sha1(String name) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-1")
                  .digest(text(name).getBytes(StandardCharsets.US_ASCII)));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-1", e);
    }
  }
}
