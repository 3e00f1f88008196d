/**
 * What the tools do with an AOF and no server: rebuild the keys of an earlier offset ({@code
 * PastKeys}), check that its commands are supported ({@code StreamCheck}), and find the commands
 * that name a key ({@code StreamKeys}).
 */
@NullMarked
package dev.millrace.engine.offline;

import org.jspecify.annotations.NullMarked;
