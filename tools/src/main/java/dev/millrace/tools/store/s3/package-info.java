/**
 * The S3 client, and the only code that uses the AWS SDK (decision 0047).
 *
 * <p>The SDK's default lookups of credentials, region and defaults mode all fall back to a metadata
 * service. Its profile and web identity providers use those lookups too. To avoid that fallback,
 * this package reads the configuration itself and sets all three values on every client.
 */
@NullMarked
package dev.millrace.tools.store.s3;

import org.jspecify.annotations.NullMarked;
