/**
 * EVAL, SCRIPT, FCALL and FUNCTION: running scripts, executing their commands, and converting
 * values between Lua and RESP.
 */
@NullMarked
package dev.millrace.engine.command.script;

import org.jspecify.annotations.NullMarked;
