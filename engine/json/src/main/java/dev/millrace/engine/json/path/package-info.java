/**
 * JSONPath and legacy paths, in the dialect of RedisJSON 8.8. {@code PathParser} builds a tree of
 * {@code Step}s. {@code PathSearch} evaluates the tree against a document and collects the {@code
 * Matches}. {@code Dialect} and {@code ValkeySearch} reproduce the semantics of commands replicated
 * from other JSON modules.
 */
@NullMarked
package dev.millrace.engine.json.path;

import org.jspecify.annotations.NullMarked;
