/** Tests of scripts and functions, compared with a real Redis. */
@org.jspecify.annotations.NullMarked
package dev.millrace.engine.command.script;
