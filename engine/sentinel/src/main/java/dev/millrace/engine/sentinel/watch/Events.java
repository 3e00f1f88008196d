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
  void emit(Level level, String type, Instance instance) {
    emit(level, type, instance, "");
  }

  /** Emits an event about an instance, with extra detail. */
  void emit(Level level, String type, Instance instance, String detail) {
    String text = describe(instance);
    if (!(instance instanceof Master)) {
      text += " @ " + nameAndAddress(instance.master());
    }
    emitText(level, type, instance.master(), detail.isEmpty() ? text : text + " " + detail);
  }

  /** Emits an event whose text is not prefixed with an instance description. */
  void emitText(Level level, String type, Master master, String text) {
    String truncated = text.substring(0, Math.min(text.length(), MAX_LENGTH));
    world.event(level, type, truncated);
    String script = master.settings.notificationScript;
    if (level == Level.WARNING && !script.isEmpty()) {
      scripts.call(List.of(script, type, truncated));
    }
  }

  private String describe(Instance instance) {
    return instance.kind() + " " + nameAndAddress(instance);
  }

  private String nameAndAddress(Instance instance) {
    Address address = instance.address;
    return names.of(instance) + " " + names.announced(address) + " " + address.port();
  }
}
