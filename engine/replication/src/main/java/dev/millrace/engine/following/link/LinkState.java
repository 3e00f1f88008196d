package dev.millrace.engine.following.link;

import dev.millrace.backlog.Check;
import java.util.Locale;

/**
 * The state of a {@link MasterLink}. A lost connection returns it to {@code CONNECT}.
 *
 * <pre>
 *   CONNECT → CONNECTING → HANDSHAKE ─┬─ +CONTINUE ───────────────────────────────┬→ CONNECTED
 *                                     ├─ +FULLRESYNC, +BASEFIRST → SYNC ──────────┤
 *                                     └─ +RDBCHANNELSYNC, +DUALCHANNELSYNC → SYNC ┘
 *                    (RDB on a second connection while the stream is buffered)
 * </pre>
 */
public enum LinkState {
  CONNECT,
  CONNECTING,
  HANDSHAKE,
  SYNC,
  CONNECTED;

  /** The name in the reply to ROLE. */
  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns {@code next}, and throws if it cannot follow this state. */
  LinkState to(LinkState next) {
    boolean isLegal =
        switch (next) {
          case CONNECT -> true;
          case CONNECTING -> this == CONNECT;
          case HANDSHAKE -> this == CONNECTING;
          case SYNC -> this == HANDSHAKE;
          case CONNECTED -> this == HANDSHAKE || this == SYNC;
        };
    Check.that(isLegal, "a link cannot change from %s to %s", this, next);
    return next;
  }
}
