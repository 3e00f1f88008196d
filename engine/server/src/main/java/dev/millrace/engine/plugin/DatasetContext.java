package dev.millrace.engine.plugin;

import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.value.ValueTypes;

/**
 * The dataset components that a {@link Plugin} may use.
 *
 * @param types the value types
 * @param scratch temporary memory, valid for one command
 */
public record DatasetContext(ValueTypes types, Scratch scratch) {}
