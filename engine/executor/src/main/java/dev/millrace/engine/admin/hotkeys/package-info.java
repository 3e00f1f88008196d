/** HOTKEYS: the keys whose commands take the most CPU time and network bytes. */
@NullMarked
package dev.millrace.engine.admin.hotkeys;

import org.jspecify.annotations.NullMarked;
