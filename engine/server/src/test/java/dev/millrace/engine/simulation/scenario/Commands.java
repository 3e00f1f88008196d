package dev.millrace.engine.simulation.scenario;

import java.util.stream.Stream;

/**
 * Templates for the commands that simulated clients send, grouped by family. Each line is one
 * pipeline.
 *
 * <p>{@code @x} stands for a key with the prefix x, and {@code @*} for any key. {@code $v} is a
 * value, {@code $m} a member, {@code $n} a small number, {@code $t} a TTL in milliseconds, and
 * {@code $d} a database number.
 */
enum Commands {
  STRINGS(
      """
      SET @s $v
      SET @s $v
      MSET @s $v @s $v
      APPEND @s $m
      SETRANGE @s $n $v
      GETDEL @s
      INCRBY @n $n
      INCRBYFLOAT @n 0.1
      SETBIT @b $t 1
      SETRANGE wide 40000 $m ; SETBIT wide $t 1
      BITOP XOR @b @b @s
      PFADD @p $m $t
      PFCOUNT @p
      PFMERGE @p @p
      """),
  LISTS(
      """
      RPUSH @l $v $m $v
      LPUSH @l $v
      LPOP @l
      LSET @l 0 $v
      LINSERT @l BEFORE $m $v
      LREM @l 0 $m
      LTRIM @l 1 -2
      LMOVE @l @l LEFT RIGHT
      SORT @l ALPHA LIMIT 0 $n STORE @l
      """),
  HASHES(
      """
      HSET @h $m $v $m $v
      HINCRBYFLOAT @h sum 1.5
      HINCRBY @h count $n
      HDEL @h $m
      HGETDEL @h FIELDS 1 $m
      """),
  SETS(
      """
      SADD @e $m $m $v
      SADD @e $n $t
      SREM @e $m $n
      SPOP @e 2
      SMOVE @e @e $m
      SINTERSTORE @e @e @e
      """),
  SORTED_SETS(
      """
      ZADD @z $n $m $t $v
      ZINCRBY @z 0.5 $m
      ZREM @z $m
      ZPOPMIN @z
      ZREMRANGEBYRANK @z 0 0
      ZRANGESTORE @z @z 0 $n
      GEOADD @g $n $n $m
      """),
  STREAMS(
      """
      XADD @x * $m $v
      XADD @x MAXLEN ~ $n * $m $v
      XGROUP CREATE @x group 0 MKSTREAM
      XREADGROUP GROUP group $m COUNT 2 STREAMS @x >
      XAUTOCLAIM @x group $m 10 0 COUNT 3
      XTRIM @x MAXLEN $n
      """),
  KEYS(
      """
      DEL @*
      UNLINK @* @*
      RENAME @* @*
      COPY @* @* REPLACE
      MOVE @* $d
      SELECT $d
      SWAPDB 1 2
      MULTI ; SELECT 2 ; FLUSHDB ASYNC ; SELECT 0 ; EXEC
      """),
  EXPIRY(
      """
      SET @s $v PX $t
      PEXPIRE @* $t
      PEXPIRE @* $t GT
      PERSIST @*
      GETEX @s PX $t
      """),
  FIELD_EXPIRY(
      """
      HSETEX @h PX $t FIELDS 2 $m $v $m $v
      HPEXPIRE @h $t FIELDS 2 $m $m
      HPERSIST @h FIELDS 1 $m
      HGETEX @h PX $t FIELDS 1 $m
      """),
  TRANSACTIONS(
      """
      MULTI ; SET @s $v ; RPUSH @l $v ; INCR @n ; EXEC
      MULTI ; SELECT $d ; HSET @h $m $v ; PEXPIRE @* $t ; EXEC
      WATCH @s ; MULTI ; DEL @* ; SADD @e $m ; EXEC
      """),
  SCRIPTS(
      """
      EVAL redis.call('rpush',KEYS[1],ARGV[1],redis.call('time')[2])return(redis.call('spop',KEYS[2])) 2 @l @e $v
      EVAL redis.call('set',KEYS[1],ARGV[1],'px',ARGV[2])return(redis.call('incr',KEYS[1])) 1 @s $v $t
      """),
  BLOCKING(
      """
      BLPOP @l @l 0.05
      BLMOVE @l @l RIGHT LEFT 0.05
      BZPOPMAX @z 0.05
      XREADGROUP GROUP group $m BLOCK 50 STREAMS @x >
      RPUSH @l $v ; ZADD @z $n $m ; XADD @x * $m $v
      """),
  MESSAGES(
      """
      PUBLISH $m $v
      """),
  READS(
      """
      MGET @s @s @s @s
      LRANGE @l 0 -1
      HGETALL @h
      DUMP @*
      RANDOMKEY
      """);

  private final String lines;

  Commands(String lines) {
    this.lines = lines;
  }

  Stream<String> pipelines() {
    return lines.lines();
  }
}
