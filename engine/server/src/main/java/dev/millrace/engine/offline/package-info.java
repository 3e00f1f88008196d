/**
 * Offline AOF access for tools: rebuilds keys as of an earlier offset ({@code PastKeys}), checks
 * that all commands are supported ({@code StreamCheck}), finds the commands that touch a key
 * ({@code StreamKeys}) and the keys that a command changes ({@code StreamChanges}), and compares
 * values ({@code PayloadComparison}).
 */
@NullMarked
package dev.millrace.engine.offline;

import org.jspecify.annotations.NullMarked;
