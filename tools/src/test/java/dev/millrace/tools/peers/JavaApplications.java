package dev.millrace.tools.peers;

import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.CommandObjects;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.UnifiedJedis;

/** Applications of the Java libraries, with default settings apart from reading on replicas. */
final class JavaApplications {
  private static final String HOST = "127.0.0.1";

  private JavaApplications() {}

  private record Calls(UnaryOperator<String> get, BiConsumer<String, String> set, Runnable end)
      implements Application {
    @Override
    public String get(String key) {
      return get.apply(key);
    }

    @Override
    public void set(String key, String value) {
      set.accept(key, value);
    }

    @Override
    public void close() {
      end.run();
    }
  }

  static Application lettuce(Way way, List<Integer> ports) {
    List<RedisURI> all = ports.stream().map(port -> RedisURI.create(HOST, port)).toList();
    if (way == Way.CLUSTER) {
      RedisClusterClient client = RedisClusterClient.create(all);
      var cluster = client.connect();
      cluster.setReadFrom(ReadFrom.REPLICA_PREFERRED);
      return new Calls(
          cluster.sync()::get, cluster.sync()::set, () -> client.shutdown(0, 1, TimeUnit.SECONDS));
    }
    RedisClient client = RedisClient.create();
    RedisURI one =
        way == Way.SENTINEL
            ? RedisURI.Builder.sentinel(HOST, ports.getFirst(), "main").build()
            : all.getFirst();
    var connection =
        way == Way.LIST
            ? MasterReplica.connect(client, StringCodec.UTF8, all)
            : MasterReplica.connect(client, StringCodec.UTF8, one);
    connection.setReadFrom(ReadFrom.REPLICA_PREFERRED);
    return new Calls(
        connection.sync()::get,
        connection.sync()::set,
        () -> client.shutdown(0, 1, TimeUnit.SECONDS));
  }

  static Application jedis(Way way, List<Integer> ports) {
    HostAndPort first = new HostAndPort(HOST, ports.getFirst());
    if (way == Way.CLUSTER) {
      var client =
          redis.clients.jedis.RedisClusterClient.builder()
              .nodes(Set.of(first))
              .clientConfig(
                  DefaultJedisClientConfig.builder().readOnlyForRedisClusterReplicas().build())
              .build();
      CommandObjects commands = new CommandObjects(RedisProtocol.RESP3);
      return new Calls(
          key -> client.executeCommandToReplica(commands.get(key)), client::set, client::close);
    }
    UnifiedJedis client =
        way == Way.SENTINEL
            ? RedisSentinelClient.builder().masterName("main").sentinels(Set.of(first)).build()
            : redis.clients.jedis.RedisClient.create(first);
    return new Calls(client::get, client::set, client::close);
  }

  static Application redisson(Way way, List<Integer> ports) {
    String[] all = ports.stream().map(p -> "redis://" + HOST + ":" + p).toArray(String[]::new);
    Config config = new Config().setCodec(org.redisson.client.codec.StringCodec.INSTANCE);
    switch (way) {
      case ADDRESS -> config.useSingleServer().setAddress(all[0]);
      case LIST -> config.useReplicatedServers().addNodeAddress(all);
      // Otherwise Redisson refuses a single Sentinel.
      case SENTINEL ->
          config
              .useSentinelServers()
              .setMasterName("main")
              .setCheckSentinelsList(false)
              .addSentinelAddress(all);
      case CLUSTER -> config.useClusterServers().addNodeAddress(all);
    }
    RedissonClient client = Redisson.create(config);
    return new Calls(
        key -> client.<String>getBucket(key).get(),
        (key, value) -> client.getBucket(key).set(value),
        () -> client.shutdown(0, 1, TimeUnit.SECONDS));
  }
}
