package dev.millrace.tools.requests;

import static dev.millrace.tools.requests.RequestDraw.words;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Requests that change existing keys, for each write command and each way in which it edits. */
final class WriteExamples {
  private static final int GROWTH_STEPS = 40;

  /**
   * The commands that create each key, and after {@code +} those that are repeated to let it grow.
   * {@code @} is the key, {@code $i} a counter and {@code $v} a long unique value. Of {@code a|b} a
   * small value gets the first and a grown one the second. A name may be followed by a 2.
   */
  private static final Map<String, String> KEYS =
      """
      string: SETRANGE @ 0|70000 abcdefgh
      text: SET @ abcdefgh
      number: SET @ 10
      volatile: SETRANGE @ 0|70000 abcdefgh ; EXPIRE @ 100000
      hll: PFADD @ a b c + PFADD @ $v
      list: RPUSH @ a b c b + LINSERT @ BEFORE c $v
      hash: HSET @ a 1 b 2 c 3 + HSET @ f$i $v
      fields: HSET @ a 1 b 2 c 3 ; HEXPIRE @ 100000 FIELDS 2 a b + HSET @ f$i $v
      set: SADD @ a b c + SADD @ $v
      intset: SADD @ 1 2 3 + SADD @ $i
      zset: ZADD @ 1 a 2 b 3 c + ZADD @ 2.5 $v
      geo: GEOADD @ 1 1 a 2 2 b + GEOADD @ 3 3 $v
      stream: XADD @ 1 f a ; XADD @ 2 f b ; XADD @ 3 f c ; XGROUP CREATE @ g 0 ; \
      XREADGROUP GROUP g c COUNT 2 STREAMS @ > + XADD @ $i f $v
      bf: BF.RESERVE @ 0.001 10|20000 ; BF.ADD @ a
      cf: CF.RESERVE @ 64|40000 ; CF.ADD @ a
      cms: CMS.INITBYDIM @ 10|5000 2 ; CMS.INCRBY @ a 1
      topk: TOPK.RESERVE @ 3 8|2500 2 0.9 ; TOPK.ADD @ a
      tdigest: TDIGEST.CREATE @ COMPRESSION 10|1000 ; TDIGEST.ADD @ 1 2 + TDIGEST.ADD @ $i
      json: JSON.SET @ $ {"n":2,"t":true,"s":"a","a":[1,2,3],"more":[]} + JSON.ARRAPPEND @ $.more "$v"
      series: TS.CREATE @ CHUNK_SIZE 48 ENCODING UNCOMPRESSED ; TS.MADD @ 1 1 @ 3 3 + TS.ADD @ $i 1
      """
          .lines()
          .map(line -> line.split(": ", 2))
          .collect(Collectors.toMap(sides -> sides[0], sides -> sides[1]));

  /**
   * The last request of a line runs during the snapshot, and the others before it. {@code $r} is
   * the last string that was replied, {@code $1} and {@code $2} are the elements of the last array,
   * and {@code $peer} is the address of another server.
   */
  private static final String LINES =
      """
      SET text hgfedcba
      SET string a
      SET number 11
      SET volatile a KEEPTTL
      SETNX new a
      SETEX string 1000 a
      PSETEX volatile 1000000 hgfedcba
      GETSET string a
      GETDEL string
      GETEX string EX 1000
      GETEX volatile PERSIST
      MSET string a number 11
      MSETNX new a
      MSETEX 2 string a volatile b EX 1000
      DELEX string IFNE a
      DELIFEQ text abcdefgh
      INCR number
      DECR number
      INCRBY number 2
      DECRBY number 2
      INCRBYFLOAT number 0.5
      INCREX number BYINT 2
      INCREX number BYINT 2 EX 1000
      APPEND string a
      APPEND string a ; APPEND string b
      APPEND number 1
      SETRANGE string 1 x
      SETRANGE string 200000 x
      SETBIT string 0 1
      SETBIT number 0 1
      BITFIELD string INCRBY u8 0 1
      BITOP NOT string string2
      PFADD hll d
      PFDEBUG TODENSE hll ; PFADD hll d
      PFADD hll2 d ; PFMERGE hll hll2
      PFDEBUG TODENSE hll ; PFADD hll2 d ; PFMERGE hll hll2
      PFDEBUG TODENSE hll
      PFCOUNT hll

      LPUSH list d
      RPUSH list d
      LPUSHX list d
      RPUSHX list d
      LPOP list
      RPOP list 2
      RPOP list 1000
      BLPOP list 0
      BRPOP list 0
      LMPOP 1 list LEFT COUNT 2
      BLMPOP 0 1 list RIGHT
      LMOVE list list2 LEFT RIGHT
      LMOVE list list LEFT RIGHT
      BLMOVE list list2 RIGHT LEFT 0
      LMOVEM list list2 LEFT RIGHT COUNT 1000 BULK
      LMOVEM list list LEFT LEFT COUNT 1000 OBO
      BLMOVEM list list2 RIGHT LEFT 0 EXACTLY 2 OBO
      RPOPLPUSH list list2
      BRPOPLPUSH list list2 0
      LSET list -2 d
      LSET list 0 longer
      LINSERT list AFTER c d
      LREM list 0 b
      LREM list -1 b
      LTRIM list 1 -2
      LTRIM list 0 0
      SORT set ALPHA STORE list

      HSET hash a 9
      HSET hash a longer
      HSET hash d 4
      HSET hash d $v
      HSET fields a 9
      HMSET hash a 9
      HSETNX hash d 4
      HDEL hash a
      HDEL fields a
      HINCRBY hash a 1
      HINCRBY fields a 1
      HINCRBYFLOAT hash a 0.5
      HEXPIRE hash 1000 FIELDS 1 a
      HEXPIRE fields 1000 FIELDS 1 a
      HPEXPIRE fields 1000000 FIELDS 1 c
      HEXPIREAT fields 4000000000 FIELDS 1 b
      HPEXPIREAT fields 1 FIELDS 1 a
      HPERSIST fields FIELDS 1 a
      HGETDEL hash FIELDS 1 a
      HGETEX hash EX 1000 FIELDS 1 a
      HGETEX fields PERSIST FIELDS 1 a
      HSETEX hash EX 1000 FIELDS 1 a 9
      HSETEX fields KEEPTTL FIELDS 1 a 9

      SADD set d
      SADD set $v
      SADD intset 4
      SADD intset d
      SADD intset $v
      SREM set a
      SREM intset 1
      SMOVE set intset a
      SPOP set
      SPOP intset 2
      SPOP set 40
      SINTERSTORE intset set set2
      SUNIONSTORE set set intset
      SDIFFSTORE set set set2

      ZADD zset 4 d
      ZADD zset 4 $v
      ZADD zset 4 a
      ZINCRBY zset 0.5 a
      ZREM zset a
      ZPOPMIN zset
      ZPOPMAX zset 2
      BZPOPMIN zset 0
      BZPOPMAX zset 0
      ZMPOP 1 zset MIN
      ZMOVE zset geo BYSCORE 2 3
      BZMOVE zset geo MIN 0
      BZMPOP 0 1 zset MAX
      ZREMRANGEBYRANK zset 0 1
      ZREMRANGEBYSCORE zset 2 3
      ZREMRANGEBYLEX zset - +
      ZRANGESTORE zset zset2 0 1
      ZUNIONSTORE zset 2 zset set
      ZINTERSTORE zset 2 zset zset2
      ZDIFFSTORE zset 2 zset zset2
      GEOADD geo 4 4 a
      GEORADIUS geo 1 1 10 km STORE zset
      GEORADIUSBYMEMBER geo a 10 km STOREDIST zset
      GEOSEARCHSTORE zset geo FROMMEMBER a BYRADIUS 10 km

      XADD stream * f d
      XADD stream MAXLEN 1 * f d
      XTRIM stream MINID 2
      XDEL stream 2
      XDELEX stream DELREF IDS 1 2
      XACKDEL stream g IDS 1 2
      XSETID stream 1000
      XCFGSET stream IDMP-MAXSIZE 7 ; XADD stream IDMP p i * f d
      XREADGROUP GROUP g c STREAMS stream >
      XREADGROUP GROUP g c NOACK STREAMS stream >
      XREADGROUP GROUP g c STREAMS stream 0
      XREADGROUP GROUP g d STREAMS stream 0
      XREADGROUP GROUP g d COUNT 1 CLAIM 0 STREAMS stream >
      XGROUP SETID stream g $ ; XREADGROUP GROUP g d STREAMS stream >
      XACK stream g 1
      XNACK stream g FAIL IDS 1 1
      XCLAIM stream g d 0 1
      XCLAIM stream g c 0 3 FORCE
      XAUTOCLAIM stream g d 0 0
      XDEL stream 1 ; XAUTOCLAIM stream g c 0 0
      XGROUP CREATE stream h $
      XGROUP SETID stream g 0
      XGROUP DESTROY stream g
      XGROUP CREATECONSUMER stream g d
      XGROUP DELCONSUMER stream g c
      XCFGSET stream IDMP-MAXSIZE 7
      XIDMPRECORD stream p i 1-0

      DEL string list hash fields set zset stream bf json series
      UNLINK string list hash fields set zset stream bf json series
      RENAME list hash
      RENAME hash h ; RENAME h hash
      RENAMENX zset new
      COPY set stream REPLACE
      MOVE hash 1
      COPY list hash DB 1 ; MOVE hash 1 REPLACE
      EXPIRE list 1000
      EXPIRE volatile 1000
      PEXPIRE hash 1000000
      EXPIREAT set 4000000000
      PEXPIREAT zset 1
      PERSIST volatile
      DUMP list ; RESTORE hash 0 $r REPLACE
      DUMP set ; RESTORE-ASKING zset 0 $r REPLACE
      MIGRATE $peer 6379 list 0 1000 REPLACE
      EXISTS string hash ; SWAPDB 0 1
      EXISTS string list hash set zset stream ; FLUSHDB SYNC
      EXISTS string list hash set zset stream ; FLUSHDB ASYNC
      EXISTS string list hash set zset stream ; FLUSHALL ASYNC
      EXISTS string hash ; TRIMSLOTS RANGES 1 0 16383
      SET {06S}k a ; CLUSTER FLUSHSLOT 0
      MILLRACE SESSION ; MILLRACE ONCE $r 1 INCR number ; MILLRACE ONCE $r 2 INCR number
      FUNCTION LOAD $library
      FUNCTION LOAD $library ; FUNCTION DELETE library
      FUNCTION LOAD $library ; FUNCTION FLUSH
      FUNCTION LOAD $library ; FUNCTION DUMP ; FUNCTION FLUSH ; FUNCTION RESTORE $r

      BF.RESERVE new 0.01 10
      BF.ADD bf b
      BF.MADD bf b c d e f g h i j k l m
      BF.INSERT bf ITEMS b
      BF.SCANDUMP bf 0 ; BF.LOADCHUNK new $1 $2 ; BF.SCANDUMP bf $1 ; BF.LOADCHUNK new $1 $2
      CF.RESERVE new 10
      CF.ADD cf b
      CF.ADDNX cf b
      CF.INSERT cf ITEMS b
      CF.INSERTNX cf ITEMS b
      CF.DEL cf a
      CF.INSERT cf ITEMS b c d e f g h i j k l m n a a a a ; CF.DEL cf a ; CF.COMPACT cf
      CF.SCANDUMP cf 0 ; CF.LOADCHUNK new $1 $2 ; CF.SCANDUMP cf $1 ; CF.LOADCHUNK new $1 $2
      CMS.INITBYDIM new 10 2
      CMS.INITBYPROB new 0.1 0.1
      CMS.INCRBY cms a 1
      CMS.MERGE cms 2 cms cms2
      TOPK.RESERVE new 3
      TOPK.ADD topk b
      TOPK.INCRBY topk a 2
      TDIGEST.CREATE new
      TDIGEST.ADD tdigest 3
      TDIGEST.RESET tdigest
      TDIGEST.MERGE tdigest 1 tdigest2

      JSON.SET json $.n 3
      JSON.SET json $ 3
      JSON.SET json $.more 3
      JSON.MSET json $.n 3 json2 $.s 3
      JSON.MERGE json $ {"n":null}
      JSON.DEL json $.a
      JSON.FORGET json $
      JSON.CLEAR json $.a
      JSON.NUMINCRBY json $.n 1
      JSON.NUMMULTBY json $.n 2
      JSON.NUMPOWBY json $.n 2
      JSON.TOGGLE json $.t
      JSON.STRAPPEND json $.s "b"
      JSON.ARRAPPEND json $.more 4
      JSON.ARRINSERT json $.a 1 4
      JSON.ARRPOP json $.a
      JSON.ARRTRIM json $.a 1 1

      TS.CREATE new
      TS.ALTER series RETENTION 100000 LABELS a b
      TS.ADD series 1000 1
      TS.ADD series 2 1
      TS.ADD series 3 1 ON_DUPLICATE SUM
      TS.MADD series 1000 1 series2 1000 1
      TS.INCRBY series 1 TIMESTAMP 1000
      TS.DECRBY series 1 TIMESTAMP 1000
      TS.DEL series 1 1
      TS.DEL series 0 1000
      TS.CREATERULE series series2 AGGREGATION sum 10
      TS.CREATERULE series series2 AGGREGATION sum 10 ; TS.DELETERULE series series2
      TS.CREATERULE series series2 AGGREGATION sum 10 ; TS.ADD series 500 1 ; TS.ADD series 600 1
      TS.CREATERULE series series2 AGGREGATION sum 10 ; RENAME series new
      TS.CREATERULE series series2 AGGREGATION sum 10 ; RENAME series2 new
      TS.CREATERULE series series2 AGGREGATION sum 10 ; DEL series
      """;

  private WriteExamples() {}

  /** Each example is a list of requests. */
  static List<List<List<String>>> all() {
    return LINES
        .replace("$v", longValue(100, 0))
        .lines()
        .filter(line -> !line.isEmpty())
        .map(WriteExamples::requests)
        .toList();
  }

  /**
   * Returns the requests that create the keys which an example names.
   *
   * @param elementBytes the length of the elements by which the values grow; 0 leaves them small
   */
  static List<List<String>> keysOf(List<List<String>> example, int elementBytes) {
    boolean areGrown = elementBytes > 0;
    List<List<String>> requests = new ArrayList<>();
    for (String key : example.stream().flatMap(List::stream).distinct().toList()) {
      String recipe = KEYS.get(key.replaceFirst("2$", ""));
      if (recipe == null) {
        continue;
      }
      List<String> steps =
          List.of(
              recipe
                  .replace("@", key)
                  .replaceAll("(\\d+)\\|(\\d+)", areGrown ? "$2" : "$1")
                  .split(" \\+ ", -1));
      requests.addAll(requests(steps.getFirst()));
      for (int i = 10; areGrown && steps.size() > 1 && i < 10 + GROWTH_STEPS; i++) {
        requests.add(
            words(
                steps
                    .getLast()
                    .replace("$i", Integer.toString(i))
                    .replace("$v", longValue(elementBytes, i))));
      }
    }
    return requests;
  }

  private static List<List<String>> requests(String line) {
    return Stream.of(line.split(" ; ", -1)).map(RequestDraw::words).toList();
  }

  private static String longValue(int bytes, int number) {
    return "v".repeat(bytes) + number;
  }
}
