package dev.millrace.engine.consensus;

import java.util.Set;

/**
 * Lists the write commands and module types ({@link ReplicaAbilities}) of old releases that do not
 * announce their own. These lists never change.
 */
final class EarlierReleases {
  private static final String OF_0_1 =
      """
      append bf.add bf.insert bf.loadchunk bf.madd bf.reserve bitfield bitop blmove blmpop blpop
      brpop brpoplpush bzmpop bzpopmax bzpopmin cluster|flushslot copy decr decrby del delex
      delifeq expire expireat flushall flushdb function|delete function|flush function|load
      function|restore geoadd georadius georadiusbymember geosearchstore getdel getex getset hdel
      hexpire hexpireat hgetdel hgetex hincrby hincrbyfloat hmset hpersist hpexpire hpexpireat
      hset hsetex hsetnx incr incrby incrbyfloat increx linsert lmove lmpop lpop lpush lpushx lrem
      lset ltrim migrate millrace|once move mset msetex msetnx persist pexpire pexpireat pfadd
      pfdebug pfmerge psetex rename renamenx restore restore-asking rpop rpoplpush rpush rpushx
      sadd sdiffstore set setbit setex setnx setrange sinterstore smove sort spop srem sunionstore
      swapdb trimslots unlink xack xackdel xadd xautoclaim xcfgset xclaim xdel xdelex
      xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|setid
      xidmprecord xnack xreadgroup xsetid xtrim zadd zdiffstore zincrby zinterstore zmpop zpopmax
      zpopmin zrangestore zrem zremrangebylex zremrangebyrank zremrangebyscore zunionstore
      type:MBbloom--
      """;

  private static final String ADDED_IN_0_2 =
      """
      json.arrappend json.arrinsert json.arrpop json.arrtrim json.clear json.del json.forget
      json.merge json.mset json.numincrby json.nummultby json.numpowby json.set json.strappend
      json.toggle type:ReJSON-RL
      """;

  /** The write commands and module types that every release supports. */
  static final Set<String> OLDEST = Set.of(OF_0_1.split("\\s+"));

  private EarlierReleases() {}

  /**
   * Returns the commands and types that a {@code millrace_version} supports. An unknown version is
   * treated as the oldest release.
   */
  static Set<String> abilitiesOf(String version) {
    return version.startsWith("0.2.") ? Set.of((OF_0_1 + ADDED_IN_0_2).split("\\s+")) : OLDEST;
  }
}
