/**
 * State shared by a server's subsystems: the dataset with its scripts, the loading state, and key
 * expiry. Start reading at {@code Core}.
 */
@NullMarked
package dev.millrace.engine.core;

import org.jspecify.annotations.NullMarked;
