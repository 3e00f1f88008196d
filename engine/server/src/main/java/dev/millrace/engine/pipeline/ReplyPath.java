package dev.millrace.engine.pipeline;

/**
 * The way of replies from the executor to the event loops.
 *
 * @param bound how much a client may leave unread
 * @param gate holds replies until what they show is safe
 * @param wakeLoops makes the event loops see what was sent; called once per round
 */
public record ReplyPath(OutputBound bound, ReplyGate gate, Runnable wakeLoops) {}
