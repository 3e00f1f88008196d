package dev.millrace.aof.files;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Says in words why a file cannot be used: which, what the system answered, and, where it denied
 * access, who asked and whose it is. Java's own message is a path and nothing else, as a rule.
 *
 * <p>Looks at the file again, so never on the executor thread (L6); any other thread.
 */
public final class FileTrouble {
  private static final Path THIS_PROCESS = Path.of("/proc/self");
  private static final int PERMISSIONS = 07777;

  /** How Java's older classes end their message. */
  private static final String DENIED = " (Permission denied)";

  private FileTrouble() {}

  /** The file and the cause; what is no trouble with a file says it itself. */
  public static String of(Throwable failure) {
    String file = failure instanceof FileSystemException known ? known.getFile() : null;
    return file == null ? cause(failure) : file + ": " + cause(failure);
  }

  /** The cause alone, for who has named the file. */
  public static String cause(Throwable failure) {
    return switch (failure) {
      case AccessDeniedException denied -> denied(denied.getFile());
      case NoSuchFileException _ -> "No such file or directory";
      case FileAlreadyExistsException _ -> "File exists";
      case NotDirectoryException _ -> "Not a directory";
      case DirectoryNotEmptyException _ -> "Directory not empty";
      case FileSystemException other when other.getReason() != null -> other.getReason();
      case InvalidPathException unspeakable ->
          unspeakable.getReason().startsWith("Malformed")
              ? unspeakable.getInput()
                  + ": the name cannot be encoded in the current locale; start the server with"
                  + " LC_ALL=C.UTF-8"
              : "No such file or directory";
      default -> plain(failure);
    };
  }

  /** Whether the process or the system had too many open files. */
  public static boolean isLackOfDescriptors(IOException failure) {
    return String.valueOf(failure.getMessage()).contains("Too many open files");
  }

  /** The same with these words as its message; what says itself what is wrong is as it was. */
  public static Exception inWords(Exception failure) {
    boolean mute =
        failure instanceof FileSystemException || failure instanceof FileNotFoundException;
    return mute ? new IOException(of(failure), failure) : failure;
  }

  private static String plain(Throwable failure) {
    String message = failure.getMessage();
    if (message == null || message.isBlank()) {
      return failure.toString();
    }
    if (message.endsWith(DENIED)) {
      String file = message.substring(0, message.length() - DENIED.length());
      return file + ": " + denied(file);
    }
    return message;
  }

  private static String denied(@Nullable String file) {
    if (file == null) {
      return "Permission denied";
    }
    try {
      return "Permission denied (this process runs as "
          + Files.getOwner(THIS_PROCESS)
          + "; "
          + culprit(Path.of(file).toAbsolutePath())
          + ")";
    } catch (IOException | UnsupportedOperationException notToBeSeen) {
      return "Permission denied";
    }
  }

  /** The first thing on the way to a file that lets nobody like us pass, or the file. */
  private static String culprit(Path file) throws IOException {
    Deque<Path> folders = new ArrayDeque<>();
    for (Path each = file.getParent(); each != null; each = each.getParent()) {
      folders.addFirst(each);
    }
    for (Path folder : folders) {
      if (!Files.isExecutable(folder)) {
        return ownerOf("the directory " + folder, folder);
      }
    }
    if (!Files.exists(file) && !folders.isEmpty()) {
      return ownerOf("the directory " + folders.getLast(), folders.getLast());
    }
    return ownerOf(Files.isDirectory(file) ? "the directory" : "the file", file);
  }

  private static String ownerOf(String name, Path path) throws IOException {
    int mode = (int) Files.getAttribute(path, "unix:mode") & PERMISSIONS;
    return name + " belongs to " + Files.getOwner(path) + ", mode " + Integer.toOctalString(mode);
  }
}
