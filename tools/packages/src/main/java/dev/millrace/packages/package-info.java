/** Generates the SBOM and the third-party notices of the packages. It runs only in the build. */
package dev.millrace.packages;
