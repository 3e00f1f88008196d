package dev.millrace.tools.aof;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** I/O on one of a few other threads, such as the verification of a file. */
public final class Background {
  static final Background DONE = new Background(CompletableFuture.completedFuture(null));

  private static final Executor THREADS =
      Executors.newFixedThreadPool(
          Runtime.getRuntime().availableProcessors(),
          Thread.ofPlatform().daemon().name("background-", 1).factory());

  /** The I/O to run. */
  @FunctionalInterface
  public interface Task {
    void run() throws IOException;
  }

  private final CompletableFuture<Void> result;

  private Background(CompletableFuture<Void> result) {
    this.result = result;
  }

  /**
   * Starts a task on the files of a directory. Only the default file system is surely thread-safe.
   */
  public static Background start(Path directory, Task task) {
    Executor threads =
        directory.getFileSystem().equals(FileSystems.getDefault()) ? THREADS : Runnable::run;
    return new Background(
        CompletableFuture.runAsync(
            () -> {
              try {
                task.run();
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            },
            threads));
  }

  /** Waits for the task, and throws what it has thrown. */
  public void await() throws IOException {
    try {
      result.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw e;
    }
  }
}
