/**
 * Offline AOF access for tools: rebuilds keys as of an earlier offset ({@code PastKeys}), checks
 * that all commands are supported ({@code StreamCheck}), and finds the commands that touch a key
 * ({@code StreamKeys}).
 */
@NullMarked
package dev.millrace.engine.offline;

import org.jspecify.annotations.NullMarked;
