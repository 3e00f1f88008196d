/**
 * The {@code JSON.*} commands of Redis 8.8. A command parses its path and values, finds the
 * matches, and plans its edits and results in the {@code Workspace}. Only then does it change the
 * document and reply, so an error leaves the document unchanged.
 */
@NullMarked
package dev.millrace.engine.json;

import org.jspecify.annotations.NullMarked;
