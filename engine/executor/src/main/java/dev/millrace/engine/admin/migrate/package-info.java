/** {@code MIGRATE}: the command, and its cached connections to other servers. */
@NullMarked
package dev.millrace.engine.admin.migrate;

import org.jspecify.annotations.NullMarked;
