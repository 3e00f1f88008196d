package dev.millrace.embedded;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * The jars of the server and its libraries, which the build stores unchanged inside this artifact.
 * They are read as resources, so it does not matter how the application packages the artifact.
 *
 * <p>Threads: any.
 */
final class BundledJars {
  /** The index resource, which lists the jars' resource names separated by colons. */
  private static final String INDEX = "META-INF/millrace/classpath";

  private final ClassLoader application;
  private final List<String> names;
  private final Map<String, JarFile> opened = new HashMap<>();

  private BundledJars(ClassLoader application, List<String> names) {
    this.application = application;
    this.names = names;
  }

  /** Opens the jars that every server needs, for the life of the process. */
  static BundledJars open(ClassLoader application) throws IOException {
    try (InputStream index = resource(application, INDEX)) {
      String names = new String(index.readAllBytes(), StandardCharsets.UTF_8);
      BundledJars bundled = new BundledJars(application, List.of(names.split(":")));
      for (String name : bundled.namesFor(INDEX)) {
        bundled.jar(name);
      }
      return bundled;
    }
  }

  /** The jars of Bouncy Castle are large, and only a server with TLS needs them. */
  private List<String> namesFor(String entry) {
    boolean isOfTls = entry.startsWith("org/bouncycastle/");
    return names.stream().filter(name -> name.contains("/lib/bc") == isOfTls).toList();
  }

  private synchronized JarFile jar(String name) throws IOException {
    JarFile jar = opened.get(name);
    if (jar == null) {
      jar = openCopy(application, name);
      opened.put(name, jar);
    }
    return jar;
  }

  /**
   * Copies a jar to a temporary file for random access. The file is unlinked once open, so a crash
   * leaves nothing behind.
   */
  private static JarFile openCopy(ClassLoader application, String name) throws IOException {
    Path copy = Files.createTempFile("millrace-", ".jar");
    try {
      try (InputStream in = resource(application, name);
          OutputStream out = Files.newOutputStream(copy)) {
        in.transferTo(out);
      }
      return new JarFile(copy.toFile(), false, JarFile.OPEN_READ, Runtime.version());
    } finally {
      Files.delete(copy);
    }
  }

  private static InputStream resource(ClassLoader application, String name) throws IOException {
    InputStream in = application.getResourceAsStream(name);
    if (in == null) {
      throw new FileNotFoundException(
          name
              + " is not on the class path: use the packaged millrace-embedded, and keep its"
              + " META-INF/millrace when you repackage it");
    }
    return in;
  }

  /** Returns the URLs of all jar entries with this name, in class path order. */
  List<URL> find(String name) {
    List<URL> found = new ArrayList<>();
    try {
      for (String jarName : namesFor(name)) {
        JarFile jar = jar(jarName);
        JarEntry entry = jar.getJarEntry(name);
        if (entry != null) {
          found.add(url("/" + jarName + "!/" + name, new EntryHandler(jar, entry)));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return found;
  }

  private static URL url(String path, URLStreamHandler handler) {
    try {
      return URL.of(new URI("millrace", null, path, null), handler);
    } catch (URISyntaxException | MalformedURLException e) {
      throw new IllegalArgumentException(path, e);
    }
  }

  /** A URL handler that opens one fixed jar entry. */
  private static final class EntryHandler extends URLStreamHandler {
    private final JarFile jar;
    private final JarEntry entry;

    EntryHandler(JarFile jar, JarEntry entry) {
      this.jar = jar;
      this.entry = entry;
    }

    @Override
    protected URLConnection openConnection(URL url) {
      return new URLConnection(url) {
        @Override
        public void connect() {
          connected = true;
        }

        @Override
        public InputStream getInputStream() throws IOException {
          return jar.getInputStream(entry);
        }
      };
    }
  }
}
