/**
 * What the tools do with an AOF and no server: follow a master into a backup ({@code
 * StreamBackup}), rebuild the keys of an earlier offset ({@code PastKeys}), and find the commands
 * that name a key ({@code StreamKeys}).
 */
@NullMarked
package dev.millrace.engine.offline;

import org.jspecify.annotations.NullMarked;
