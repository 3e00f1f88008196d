package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;
import java.util.List;

/** Emits events in Redis's format. Warnings also run the master's notification script. */
final class Events {
  private static final int MAX_LENGTH = 1_023;

  private final World world;
  private final Names names;
  private final Scripts scripts;

  Events(World world, Names names, Scripts scripts) {
    this.world = world;
    this.names = names;
    this.scripts = scripts;
  }

  /** Emits an event about an instance. */
  void tell(Level level, String type, Instance whom) {
    tell(level, type, whom, "");
  }

  /** Emits an event about an instance, with extra detail. */
  void tell(Level level, String type, Instance whom, String more) {
    String text = describe(whom);
    if (!(whom instanceof Master)) {
      text += " @ " + place(whom.master());
    }
    tellOnly(level, type, whom.master(), more.isEmpty() ? text : text + " " + more);
  }

  /** Emits an event whose text is not prefixed with an instance description. */
  void tellOnly(Level level, String type, Master master, String text) {
    String told = text.substring(0, Math.min(text.length(), MAX_LENGTH));
    world.event(level, type, told);
    String script = master.settings.notificationScript;
    if (level == Level.WARNING && !script.isEmpty()) {
      scripts.call(List.of(script, type, told));
    }
  }

  private String describe(Instance whom) {
    return whom.kind() + " " + place(whom);
  }

  private String place(Instance whom) {
    Address address = whom.address;
    return names.of(whom) + " " + names.told(address) + " " + address.port();
  }
}
