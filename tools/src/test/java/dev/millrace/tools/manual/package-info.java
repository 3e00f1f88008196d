/** Tests of the manual: the commands of the guide's pages, and the links between all pages. */
package dev.millrace.tools.manual;
