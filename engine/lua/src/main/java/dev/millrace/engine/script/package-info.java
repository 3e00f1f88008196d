/**
 * The Lua 5.1 runtime for scripts: the C library bound through FFM, the sandbox, and the usual
 * libraries (cjson, cmsgpack, struct, bit). This package does not depend on Redis commands.
 */
@NullMarked
package dev.millrace.engine.script;

import org.jspecify.annotations.NullMarked;
