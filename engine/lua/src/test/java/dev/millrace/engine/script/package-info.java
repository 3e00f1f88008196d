/**
 * Tests of the Lua binding without a server: the native library, the interpreter state and the
 * sandbox.
 */
@org.jspecify.annotations.NullMarked
package dev.millrace.engine.script;
