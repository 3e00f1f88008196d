/**
 * The leader and follower logic that ensures no acknowledged write is lost. Start with {@link
 * dev.millrace.engine.consensus.member.Member}. Its clock, voters and server are injected, so that
 * it can be tested without them.
 */
@NullMarked
package dev.millrace.engine.consensus.member;

import org.jspecify.annotations.NullMarked;
