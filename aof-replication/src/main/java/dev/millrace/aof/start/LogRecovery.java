package dev.millrace.aof.start;

import dev.millrace.aof.check.CompressedAtStart;
import dev.millrace.aof.check.LostTail;
import dev.millrace.aof.check.ProvisionalSegments;
import dev.millrace.aof.check.SegmentChain;
import dev.millrace.aof.check.SegmentCheck;
import dev.millrace.aof.core.Base;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.LateSteps;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.RecoveredLog;
import dev.millrace.aof.core.Recovery;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.core.StockBarrier;
import dev.millrace.aof.directory.BackupIndex;
import dev.millrace.aof.directory.CompressedIndex;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.ShellWord;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.integrity.SuspectCommands;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerFiles;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers an AOF directory at startup and reports the repairs. Never drops data silently.
 *
 * <p>Recovery repairs whatever a crash can cause. Temporary or deleted files may still exist. The
 * last segment may be torn, or the next one not yet created. The manifest may lack segments or a
 * base, and the ledger may lack records. A replacement of the AOF may be half finished.
 *
 * <p>Any other problem aborts startup, which prints the location and a repair command. As an
 * exception, {@link RecoveryOptions#acceptsLostEnd} tolerates losing fsynced data at the AOF's end.
 *
 * <p>The segments are read once, while the ledger opens on its own thread; only the checksum
 * comparison waits for the ledger. Owned by: the thread that starts the server.
 */
public final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  /** The rest of the start. If it fails, the ledger is closed. */
  @FunctionalInterface
  public interface Opening<T> {
    /** Also receives the first offset whose replication ID is known. */
    T finish(Catalog catalog, long idsBeganAt) throws IOException;
  }

  private final LogOptions options;
  private final RecoveryOptions terms;
  private final SegmentStore store;
  private final Ledger.Source ledgers;
  private final StreamScanner scanner;
  private final LongSupplier clockMillis;
  private final RandomGenerator random;
  private final List<String> report = new ArrayList<>();
  private final LateSteps late = new LateSteps();
  private final CompressedAtStart compressed;

  private Ledger ledger;
  private LedgerState state = new LedgerState();
  private final boolean hadLedger;
  private boolean ledgerRead;
  private boolean ledgerLost;
  private boolean tailLost;
  private long cutBytes;

  public LogRecovery(
      LogOptions options,
      RecoveryOptions terms,
      SegmentStore store,
      Ledger.Source ledgers,
      StreamScanner scanner,
      LongSupplier clockMillis,
      RandomGenerator random)
      throws IOException {
    this.options = options;
    this.terms = terms;
    this.store = store;
    this.ledgers = ledgers;
    this.scanner = scanner;
    this.clockMillis = clockMillis;
    this.random = random;
    this.compressed = new CompressedAtStart(store, report);
    this.hadLedger = store.exists(LedgerFiles.DIRECTORY);
    this.ledger = ledgers.open(false);
  }

  public <T> T open(Opening<T> opening) throws IOException {
    boolean opened = false;
    try {
      RecoveredLog found = recover();
      for (String line : report) {
        LOG.warn("{}: {}", store.directory(), line);
      }
      Catalog catalog = new Catalog(options, store, ledger, clockMillis, found);
      late.add(catalog::recordPageCache);
      T log = opening.finish(catalog, state.idsBeganAt());
      opened = true;
      return log;
    } finally {
      if (!opened) {
        ledger.close();
      }
    }
  }

  private RecoveredLog recover() throws IOException {
    LogFiles files = LogFiles.list(store);
    for (String leftover : files.leftovers()) {
      store.delete(leftover);
      report.add("removed " + leftover + ", left incomplete by a crash");
    }
    if (finishChange()) {
      files = LogFiles.list(store);
    }
    Manifest manifest = readManifest();
    if (files.replicasOnly()) {
      if (manifest == null) {
        report.add("removed an AOF that was kept only for replicas");
        LogStart.deleteAll(store, options.name());
        files = LogFiles.list(store);
      }
      store.delete(LogFiles.REPLICAS_ONLY);
    }
    if (!files.compressed().isEmpty()) {
      readLedger();
      BaseName base = baseOf(files, manifest);
      long from = base == null ? 0 : base.offset();
      compressed.reconcile(files, manifest != null, from, ledgerLost ? null : state);
      files = LogFiles.list(store);
    }
    if (manifest == null && files.segments().isEmpty() && files.bases().isEmpty()) {
      return beginFresh();
    }
    if (manifest == null) {
      report.add(Manifest.fileName(options.name()) + " was missing and has been recreated");
    }
    return recoverFrom(files, manifest);
  }

  private boolean finishChange() throws IOException {
    // Sort the names, so that an AOF replacement (restart-*) takes priority over a rollback.
    for (String name : store.list().stream().sorted().toList()) {
      LogStart.Replacement replacement = LogStart.Replacement.parse(name);
      if (replacement != null) {
        report.add("finished replacing the AOF with " + name);
        readLedger();
        ReplicationHistory history = ReplicationHistory.ofMaster(replacement.id());
        LogStart.finish(options, store, ledger, clockMillis.getAsLong(), replacement, history);
        long now = clockMillis.getAsLong();
        state.apply(new LedgerRecord.Restarted(replacement.offset(), now));
        state.apply(new LedgerRecord.HistoryChanged(replacement.offset(), now, history));
        return true;
      }
      LogRollback.Step rollback = LogRollback.Step.parse(name);
      if (rollback != null) {
        finishRollback(name, rollback);
        return true;
      }
    }
    return false;
  }

  private void finishRollback(String name, LogRollback.Step rollback) throws IOException {
    report.add("finished an interrupted AOF rollback, which had left " + name);
    readLedger();
    ReplicationHistory known = state.history();
    ReplicationHistory history =
        known == null
            ? ReplicationHistory.ofMaster(rollback.fork().id())
            : known.rolledBackTo(rollback.fork());
    long now = clockMillis.getAsLong();
    LogRollback.finish(options, store, ledger, now, rollback, history);
    LogRollback.ledgerRecords(rollback, now, history).forEach(state::apply);
  }

  private @Nullable Manifest readManifest() throws IOException {
    String name = Manifest.fileName(options.name());
    try {
      return Manifest.read(store, options.name());
    } catch (IllegalArgumentException e) {
      throw new LogDamagedException(
          name,
          -1,
          "the manifest cannot be read (" + e.getMessage() + ")",
          "rm " + ShellWord.of(store.directory().resolve(name)));
    }
  }

  private RecoveredLog beginFresh() throws IOException {
    ReplicationHistory history = ReplicationHistory.startingWith(ReplicationId.random(random));
    long now = clockMillis.getAsLong();
    LedgerRecord restarted = new LedgerRecord.Restarted(0, now);
    ledger.append(restarted);
    state.apply(restarted);
    ledger.append(new LedgerRecord.HistoryChanged(0, now, history));
    if (hadLedger) {
      // Otherwise a power failure could give the new stream the replication ID of the deleted one
      // (law L5). A first start need not wait for the ledger to open.
      ledger.sync();
    }
    SegmentName first = new SegmentName(0);
    store.create(first.fileName()).close();
    store.syncDirectory();
    Manifest manifest = Manifest.EMPTY.plus(first);
    late.add(() -> manifest.write(store, options.name()));

    Segment open = new Segment(first);
    Recovery recovery =
        new Recovery(null, List.of(open.info(0)), 0, 0, history, true, false, 0, false, report);
    return new RecoveredLog(
        manifest, true, List.of(open), List.of(), true, 0, 0, new CRC32C(), recovery, late);
  }

  private static @Nullable BaseName baseOf(LogFiles files, @Nullable Manifest listed) {
    return listed != null
        ? listed.base()
        : files.bases().isEmpty() ? null : files.bases().getLast();
  }

  private RecoveredLog recoverFrom(LogFiles found, @Nullable Manifest foundListed)
      throws IOException {
    LogFiles files = found;
    Manifest listed = foundListed;
    BaseName base = baseOf(files, listed);
    files = withoutTornSuccessors(files, listed);
    LostTail lost = LostTail.of(store, files, listed, base);
    if (!lost.isNone()) {
      listed = withoutLost(lost, listed);
      files = LogFiles.list(store);
    }
    SegmentChain chain =
        SegmentChain.of(store, options.name(), files, compressed.older(), listed, base);
    List<SegmentCheck> checks = new ArrayList<>();
    // Read the needed segments. This is slow, so do it while the ledger is still opening.
    for (SegmentChain.Link link : chain.needed()) {
      checks.add(SegmentCheck.read(store, link, scanner, link.equals(chain.last())));
    }
    readLedger();
    long lostBase = listed == null && base == null ? state.indispensableBase() : -1;
    if (lostBase >= 0) {
      // Without a manifest, the segments from offset 0 would pass for the whole dataset.
      throw new LogDamagedException(
          new BaseName(lostBase).fileName(),
          lostBase,
          "the base is missing",
          "restore it from a backup");
    }
    checkBase(base);
    for (SegmentCheck check : checks.subList(0, checks.size() - 1)) {
      check.requireIntact(state, scanner);
    }
    SegmentCheck last = checks.getLast();
    long end = last.openEnd(state, scanner, report);
    boolean clean = !ledgerLost && state.cleanStop() == end && end == last.fileEnd();
    ids().forkAtCleanStop(end);
    if (end < state.durable()) {
      acceptLostEnd(last.name(), end, state.describeLostTail(end));
    }
    if (end < last.fileEnd() || end < state.durable() || state.hasChecksumPast(end)) {
      truncateTail(last, end);
    }
    markDoubts(ProvisionalSegments.of(files, listed), checks, end);
    return assemble(files, listed, base, chain, checks, end, clean);
  }

  /**
   * Records the commands that a power cut may have corrupted. Call this before computing a new
   * checksum for the tail, because that checksum would make those commands look verified.
   */
  private void markDoubts(ProvisionalSegments provisional, List<SegmentCheck> checks, long end)
      throws IOException {
    SuspectCommands.removeFrom(store, end);
    List<Long> found = new ArrayList<>();
    for (SegmentCheck check : checks) {
      if ((check.equals(checks.getLast()) || provisional.unsealed().contains(check.name()))
          && state.mayHaveLostPages(store)) {
        found.addAll(check.doubtfulCommands(state, scanner, end));
      }
    }
    SortedMap<Long, List<Long>> doubts = SuspectCommands.byFirstOffset(store);
    if (!found.isEmpty()) {
      doubts.put(found.getFirst(), found);
      late.add(() -> SuspectCommands.mark(store, found));
    }
    doubts.values().forEach(offsets -> report.add(SuspectCommands.describe(store, offsets)));
  }

  /**
   * Deletes the {@link ProvisionalSegments} that follow a torn segment. Starts with the newest, so
   * that another recovery can finish the job if the server crashes midway.
   */
  private LogFiles withoutTornSuccessors(LogFiles files, @Nullable Manifest listed)
      throws IOException {
    ProvisionalSegments provisional = ProvisionalSegments.of(files, listed);
    if (provisional.isNone()) {
      return files;
    }
    readLedger();
    List<SegmentName> torn = provisional.afterTorn(store, scanner, state);
    for (SegmentName name : torn.reversed()) {
      store.delete(name.fileName());
      report.add("removed " + name + ", which was never fsynced and follows a torn segment");
    }
    // Make the deletions durable, and also the directory entries of the remaining segments.
    store.syncDirectory();
    return LogFiles.list(store);
  }

  /**
   * Drops the segments that the disk has lost at the end of the AOF. First deletes the segment
   * files that are empty, and then removes all lost segments from the manifest.
   *
   * <p>If the server crashes in between, the next recovery still detects the loss, because the
   * manifest lists missing files. After both steps, the ledger still shows that the AOF was longer.
   */
  private @Nullable Manifest withoutLost(LostTail lost, @Nullable Manifest listed)
      throws IOException {
    acceptLostEnd(
        lost.first(), lost.keptEnd(store, scanner), "the end of the AOF is lost: " + lost);
    for (SegmentName name : lost.empty()) {
      store.delete(name.fileName());
    }
    Manifest shorter = lost.without(listed);
    if (shorter != null) {
      late.add(() -> shorter.write(store, options.name()));
    }
    return shorter;
  }

  private void acceptLostEnd(SegmentName where, long end, String problem)
      throws LogDamagedException {
    if (!terms.acceptsLostEnd()) {
      throw new LogDamagedException(
          where.fileName(),
          end,
          problem + " (copy the AOF again if you can; the repair accepts the loss),",
          "millrace aof truncate " + ShellWord.of(store.directory()) + " " + end);
    }
    tailLost = true;
    report.add(problem + "; loading the rest");
  }

  private RecoveredIds ids() {
    return new RecoveredIds(ledger, state, clockMillis.getAsLong(), random);
  }

  private void readLedger() throws IOException {
    if (ledgerRead) {
      return;
    }
    ledgerRead = true;
    try {
      state = LedgerState.of(ledger.records());
    } catch (IOException e) {
      report.add("the ledger cannot be read and is being recreated: " + e.getMessage());
      ledger.close();
      ledger = ledgers.open(true);
      state = new LedgerState();
    }
    ledgerLost = state.isEmpty();
    if (ledgerLost) {
      report.add("the ledger is missing and is being rebuilt from the segments");
      state = LedgerState.of(BackupIndex.asLedger(store));
    }
  }

  private void checkBase(@Nullable BaseName base) throws IOException {
    if (base == null) {
      return;
    }
    LedgerRecord.BaseAdopted recorded = state.base(base.offset());
    try (SegmentFile file = store.openToRead(base.fileName())) {
      if (recorded != null && recorded.bytes() != file.size()) {
        throw new LogDamagedException(
            base.fileName(),
            base.offset(),
            "wrong base size (" + file.size() + " bytes, expected " + recorded.bytes() + ")",
            "restore it from a backup");
      }
    }
  }

  /**
   * Truncates the AOF's torn tail. First records the truncation in the ledger, and then truncates
   * the file. Each step is fsynced. After a crash in between, recovery repeats both steps.
   *
   * <p>The ledger may still have checksums for the lost bytes. New data at the same offsets would
   * not match them, and would look corrupt. The truncation record invalidates those checksums. That
   * record must therefore come first, and is needed even if there are no bytes to truncate.
   */
  private void truncateTail(SegmentCheck last, long end) throws IOException {
    cutBytes = last.fileEnd() - end;
    if (cutBytes > 0) {
      String where = last.name() + ", at replication offset " + end;
      report.add("truncated a torn tail of " + cutBytes + " bytes from " + where);
    }
    LedgerRecord.Cut cut =
        new LedgerRecord.Cut(last.name().startOffset(), end, cutBytes, clockMillis.getAsLong());
    ledger.append(cut);
    ledger.sync();
    state.apply(cut);
    try (SegmentFile file = store.open(last.name().fileName())) {
      file.truncate(end - last.name().startOffset());
      file.sync();
    }
  }

  private RecoveredLog assemble(
      LogFiles files,
      @Nullable Manifest listed,
      @Nullable BaseName base,
      SegmentChain chain,
      List<SegmentCheck> checks,
      long end,
      boolean clean)
      throws IOException {
    long now = clockMillis.getAsLong();
    List<Segment> segments = new ArrayList<>();
    compressed.removeOmittedBy(chain);
    for (GapName gap : files.gaps()) {
      if (chain.omits(gap)) {
        store.delete(gap.fileName());
      }
    }
    for (SegmentName name : files.segments()) {
      // Delete the segments before an unmarked gap. Nothing else would ever delete them.
      if (chain.omits(name) && store.exists(name.fileName())) {
        store.delete(name.fileName());
        report.add("removed " + name + ", which is not contiguous with the AOF");
      }
    }
    for (SegmentChain.Link link : chain.older()) {
      segments.add(older(link, now));
    }
    List<SegmentName> unsealed = ProvisionalSegments.of(files, listed).unsealed();
    long durable = state.durable();
    for (SegmentCheck check : checks.subList(0, checks.size() - 1)) {
      // Fsync each segment that may not be durable. Without a manifest, that can be any of them.
      if ((listed == null || unsealed.contains(check.name())) && check.fileEnd() > durable) {
        late.add(() -> check.rewriteAndFsync(durable, check.fileEnd()));
      }
      Segment segment = sealed(check.name(), check.fileEnd(), check.wholeCrc(), now);
      markVerified(segment);
      segments.add(segment);
    }
    SegmentCheck last = checks.getLast();
    CRC32C openCrc = new CRC32C();
    LedgerRecord.Sealed seal = state.sealed(last.name().startOffset());
    Segment open = new Segment(last.name());
    if (seal != null && seal.end() == end && end > open.start()) {
      // The server crashed between sealing this segment and creating the next, so create the next
      // one now.
      open.seal(seal, now, options.environment().monotonicMillis());
      markVerified(open);
      segments.add(open);
      open = new Segment(new SegmentName(end));
      store.create(open.name().fileName()).close();
      store.syncDirectory();
    } else {
      last.wholeCrcUpTo(end, openCrc);
      open.checkpoint(end, (int) openCrc.getValue());
      late.add(() -> {
        last.rewriteAndFsync(state.durable(), end);
        last.checkpointTail(ledger, state, end, now);
      });
    }
    segments.add(open);
    Manifest all = chain.manifest(listed, base, open.name());
    Manifest manifest =
        listed == null || all.misread() >= end ? StockBarrier.flagMissingSelect(store, all) : all;
    if (!manifest.isStoredIn(store, options.name())) {
      late.add(() -> manifest.write(store, options.name()));
    }
    if (!late.isFinished()) {
      // A full disk has deferred some recovery steps. Fsync the recovered data now, because the
      // server will treat it as durable. An fsync needs no free space.
      for (SegmentCheck check : checks) {
        check.fsyncIfPossible();
      }
    }
    List<Base> bases = adoptedBases(files, base);
    ReplicationHistory history = ids().continueAt(end, bases.isEmpty(), clean && !terms.asMaster());
    List<SegmentInfo> infos =
        segments.stream()
            .map(s -> s.info(end))
            .filter(s -> s.range().start() >= chain.from())
            .toList();
    Recovery recovery =
        new Recovery(
            bases.isEmpty() ? null : bases.getFirst().info(),
            infos,
            chain.from(),
            end,
            history,
            false,
            clean,
            cutBytes,
            tailLost || ledgerLost,
            report);
    return new RecoveredLog(
        manifest,
        true,
        segments,
        bases,
        base == null || state.beganEmpty(),
        state.beganAt(segments.getFirst().start()),
        state.restartedAt(),
        openCrc,
        recovery,
        late);
  }

  private Segment older(SegmentChain.Link link, long now) throws IOException {
    if (link.isGap()) {
      // If each start made a gap new, it would keep all later segments beyond the retention time.
      LedgerRecord.Sealed next = state.firstSealedFrom(link.end());
      long ageMillis = next == null ? 0 : Math.max(0, now - next.millis());
      return Segment.gap(
          link.name().startOffset(),
          link.end(),
          now - ageMillis,
          options.environment().monotonicMillis() - ageMillis);
    }
    CompressedIndex index = compressed.older().get(link.name());
    return index == null
        ? sealed(link.name(), link.end(), null, now)
        : sealed(link.name(), link.end(), index.plainCrc32c(), now)
            .compressed(index.table().storedBytes());
  }

  private void markVerified(Segment segment) throws IOException {
    segment.stamp(store.stamp(segment.fileName()));
    segment.verified(options.environment().monotonicMillis());
  }

  private Segment sealed(SegmentName name, long end, @Nullable Integer knownCrc, long now)
      throws IOException {
    LedgerRecord.Sealed seal = state.sealed(name.startOffset());
    Segment segment = new Segment(name);
    if (seal != null && seal.end() == end) {
      segment.seal(seal, now, options.environment().monotonicMillis());
    } else {
      // The ledger does not say when the segment was sealed, so use the current time. At worst,
      // retention keeps the segment longer than configured.
      segment.seal(end, knownCrc, now, options.environment().monotonicMillis());
      if (knownCrc != null) {
        // A Sealed record declares the segment durable, so it must wait for any deferred fsync.
        late.add(
            () -> ledger.append(new LedgerRecord.Sealed(name.startOffset(), end, now, knownCrc)));
      }
    }
    return segment;
  }

  private List<Base> adoptedBases(LogFiles files, @Nullable BaseName base) throws IOException {
    long now = options.environment().monotonicMillis();
    List<Base> kept = new ArrayList<>();
    for (BaseName name : files.bases().reversed()) {
      if (base == null || name.offset() > base.offset()) {
        store.delete(name.fileName());
        report.add("removed " + name + ", which had not been adopted yet");
        continue;
      }
      try (SegmentFile file = store.openToRead(name.fileName())) {
        BaseInfo info = BaseInfo.of(store, name, file.size());
        LedgerRecord.BaseAdopted recorded = state.base(name.offset());
        Integer crc32c = recorded == null ? null : recorded.crc32c();
        kept.add(
            name.equals(base)
                ? Base.trusted(info, crc32c, store.stamp(name.fileName()), now)
                : new Base(info, crc32c));
      }
    }
    return List.copyOf(kept);
  }
}
