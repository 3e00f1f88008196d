package dev.millrace.engine.part;

import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.value.ValueTypes;

/**
 * The dataset components that a {@link ServerPart} may use.
 *
 * @param types the value types
 * @param scratch temporary memory, valid for one command
 */
public record SharedParts(ValueTypes types, Scratch scratch) {}
