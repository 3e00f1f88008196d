package dev.millrace.bench.load;

import java.util.Arrays;
import java.util.List;

/**
 * A request template, or several used in rotation. {@code #} stands for a random 12-digit key
 * number and {@code $} for the value. Key names match {@code redis-benchmark -r}, so that both
 * generators produce the same load.
 */
@SuppressWarnings("ImmutableEnumChecker") // the lists are unmodifiable
public enum Form {
  SET("SET key:# $"),
  SET_EX("SET key:# $ EX 3"),
  GET("GET key:#"),
  INCR("INCR counter:#"),
  MSET("MSET" + " key:# $".repeat(10)),
  MSET100("MSET" + " key:# $".repeat(100)),
  MGET100("MGET" + " key:#".repeat(100)),
  LPUSH("LPUSH mylist $"),
  RPOP("RPOP mylist"),
  HSET("HSET myhash element:# $"),
  SADD("SADD myset element:#"),
  ZADD("ZADD myzset # element:#"),
  XADD("XADD mystream * myfield $"),

  /**
   * This and the following JSON requests work only on the dataset that {@code bench/json} creates.
   */
  JSON_SET("JSON.SET doc:# . $"),
  JSON_GET("JSON.GET doc:#"),
  JSON_FIELD("JSON.GET doc:# $.address.city"),
  JSON_INCREMENT("JSON.NUMINCRBY doc:# $.visits 1"),

  /** A write followed by a WAIT for one replica. */
  SET_WAIT("SET key:# $", "WAIT 1 0"),

  /** Four reads per write. */
  MIX("GET key:#", "GET key:#", "SET key:# $", "GET key:#", "GET key:#"),

  /** A cache workload: four reads per write, with expiring keys. */
  CACHE("GET key:#", "GET key:#", "SET key:# $ EX 10", "GET key:#", "GET key:#");

  private final List<List<String>> requests;

  Form(String... requests) {
    this.requests = Arrays.stream(requests).map(each -> List.of(each.split(" ", -1))).toList();
  }

  /** Looks up a request template by name, ignoring case. */
  public static Form named(String name) {
    return Arrays.stream(values())
        .filter(form -> form.name().equalsIgnoreCase(name))
        .findAny()
        .orElseThrow(() -> new IllegalArgumentException("unknown test '" + name + "'"));
  }

  /**
   * Returns the request templates, in which {@code #} stands for a key number and {@code $} for the
   * value.
   */
  List<String> requests() {
    return requests.stream().map(arguments -> String.join(" ", arguments)).toList();
  }

  /**
   * Returns the n-th request's command and arguments. They still contain the placeholders {@code #}
   * (key number) and {@code $} (value).
   */
  List<String> arguments(int n) {
    return requests.get(n % requests.size());
  }
}
