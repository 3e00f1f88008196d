package dev.millrace.engine.following.connection;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.recovery.ConfiguredSource;
import dev.millrace.engine.value.ModuleTypes;
import dev.millrace.engine.value.SourceFact;
import dev.millrace.engine.value.StockSource;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a master for its modules and their settings, from which plugins derive their {@link
 * SourceFact}s.
 *
 * <p>Owned by: the thread that reads the connection.
 */
public final class StockMaster implements StockSource {
  private static final Logger LOG = LoggerFactory.getLogger(StockMaster.class);

  /** Sends a command to the master and returns its reply, which may be an error. */
  @FunctionalInterface
  public interface Requests {
    Reply send(String... arguments) throws IOException;
  }

  private final Requests requests;
  private final StockSource configured;
  private final Consumer<String> onUnreadable;
  private final Reply hello;
  private final Map<String, String> settings = new HashMap<>();

  /** Sends HELLO. */
  public StockMaster(MasterConnection connection, Config config) throws IOException {
    this(
        connection::requestReply,
        new ConfiguredSource(config, ""),
        directive ->
            LOG.warn("Cannot read {} from the master; assuming this server's value", directive));
  }

  /**
   * Sends HELLO, which ACL rules cannot forbid.
   *
   * @param configured supplies the settings that the master does not reveal
   * @param onUnreadable is called with the name of each such setting
   */
  public StockMaster(Requests requests, StockSource configured, Consumer<String> onUnreadable)
      throws IOException {
    this.requests = requests;
    this.configured = configured;
    this.onUnreadable = onUnreadable;
    this.hello = requests.send("HELLO", "2");
  }

  /** Whether the master reveals any fact. */
  public boolean revealsFacts() throws IOException {
    for (SourceFact fact : ModuleTypes.SOURCE_FACTS) {
      if (fact.of(this) != null) {
        return true;
      }
    }
    return false;
  }

  /** Whether the master reveals a fact that differs from the given ones. */
  public boolean contradicts(Map<String, String> known) throws IOException {
    for (SourceFact fact : ModuleTypes.SOURCE_FACTS) {
      String value = fact.of(this);
      if (value != null && !value.equals(known.getOrDefault(fact.auxField(), ""))) {
        return true;
      }
    }
    return false;
  }

  @Override
  public String server() {
    return field(hello, "server") instanceof Reply.Text name ? name.text() : "";
  }

  @Override
  public long moduleVersion(String name) {
    for (Reply module : items(field(hello, "modules"))) {
      if (isText(field(module, "name"), name)
          && field(module, "ver") instanceof Reply.Number version) {
        return version.value();
      }
    }
    return -1;
  }

  @Override
  public String setting(String directive) throws IOException {
    String value = settings.get(directive);
    if (value == null) {
      if (field(requests.send("CONFIG", "GET", directive), directive) instanceof Reply.Text reply) {
        value = reply.text();
      } else {
        value = ownSetting(directive);
        onUnreadable.accept(directive);
      }
      settings.put(directive, value);
    }
    return value;
  }

  @Override
  public String ownSetting(String directive) {
    return configured.ownSetting(directive);
  }

  private static @Nullable Reply field(Reply map, String name) {
    List<Reply> items = items(map);
    for (int i = 0; i + 1 < items.size(); i += 2) {
      if (isText(items.get(i), name)) {
        return items.get(i + 1);
      }
    }
    return null;
  }

  private static List<Reply> items(@Nullable Reply reply) {
    return reply instanceof Reply.Items items ? items.all() : List.of();
  }

  private static boolean isText(@Nullable Reply reply, String wanted) {
    return reply instanceof Reply.Text text && text.text().equals(wanted);
  }
}
