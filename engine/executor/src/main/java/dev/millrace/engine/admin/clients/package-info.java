/** {@code CLIENT}, {@code HELLO} and the other commands that act on connections. */
@NullMarked
package dev.millrace.engine.admin.clients;

import org.jspecify.annotations.NullMarked;
