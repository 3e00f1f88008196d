package dev.millrace.engine.pipeline;

/**
 * The path of replies from the executor to the event loops.
 *
 * @param bound limits a client's unread output
 * @param gate holds replies until the data they expose is safe
 * @param wakeLoops wakes the event loops to send; called once per executor loop iteration
 */
public record ReplyPath(OutputBound bound, ReplyGate gate, Runnable wakeLoops) {}
