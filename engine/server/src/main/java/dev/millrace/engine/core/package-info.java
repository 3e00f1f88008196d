/**
 * What the subsystems of a server share: the dataset with its scripts, the loading state, and the
 * deletion of expired keys. Begin with {@code Core}.
 */
@NullMarked
package dev.millrace.engine.core;

import org.jspecify.annotations.NullMarked;
