package dev.millrace.engine.following.sync;

import dev.millrace.engine.following.history.BaseFirst;
import dev.millrace.engine.following.vetting.LostMaster;
import dev.millrace.engine.pipeline.ExecutorCalls;

/** Chooses the {@link BaseInstall} for what a master has announced. */
public record BaseInstalls(LostMaster lostMaster, BaseFirst baseFirst) {
  BaseInstall of(ExecutorCalls executor, FullSyncOffer offer, FullSyncStore store) {
    return offer.link().isBaseFirst()
        ? new BaseInstall.AfterGap(executor, baseFirst, offer, store)
        : new BaseInstall.Replacing(executor, lostMaster, offer, store);
  }
}
