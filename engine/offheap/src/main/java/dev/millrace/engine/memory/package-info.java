/**
 * Off-heap memory: access by absolute address, page mapping and the slab allocator. An optional
 * checked mode detects out-of-bounds access, use after free, double free and leaks, and reports
 * where the memory was allocated.
 */
@NullMarked
package dev.millrace.engine.memory;

import org.jspecify.annotations.NullMarked;
