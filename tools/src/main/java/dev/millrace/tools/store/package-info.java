/**
 * Access to object stores such as S3. {@link dev.millrace.tools.store.StoreOptions} opens a store
 * from an address such as {@code s3://bucket/prefix}. The result is the client from the {@code s3}
 * package, wrapped in a {@link dev.millrace.tools.store.RetryingStore}.
 */
@NullMarked
package dev.millrace.tools.store;

import org.jspecify.annotations.NullMarked;
