package dev.millrace.bench.applications;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/** The applications, and the commands that install and drive them. */
public enum Application {
  BULLMQ("BullMQ", "6.9.14"),
  CELERY("Celery", "5.6.3"),
  /** Debian's version, which {@code config/test-programs} installs. */
  PHP("PHP sessions", ""),
  REDISSON("Redisson", "4.9.0"),
  RQ("RQ", "2.4.1"),
  SOCKETIO("Socket.IO", "4.8.4"),
  // The rest are held out: nothing is tuned to them (bench/README.md).
  DJANGO("Django", "6.0.3"),
  SPRING("Spring Data Redis", "4.2.0");

  private static final String NPM =
      "npm install --prefix \"$INSTALLED\" --ignore-scripts --no-audit --no-fund ioredis@6.2.0 ";
  private static final String CONDA =
      "micromamba create -q -y -p \"$INSTALLED\" --override-channels -c conda-forge"
          + " python=3.12 redis-py=7.4.0 ";
  private static final String MAVEN =
      "mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
          + " -DoutputDirectory=\"$INSTALLED\" ";
  private static final String NODE = "NODE_PATH=\"$INSTALLED/node_modules\" node ";
  private static final String PYTHON = "\"$INSTALLED/bin/python\" ";
  private static final String JAVA = "\"$JAVA_HOME/bin/java\" -cp \"$INSTALLED/*\" --source 25 ";

  /** Two shell commands, and the resources that they need. */
  private record Recipe(String install, String drive, List<String> files) {}

  private final String product;
  private final String version;

  Application(String product, String version) {
    this.product = product;
    this.version = version;
  }

  public String title() {
    return (product + " " + version).strip();
  }

  private Recipe recipe() {
    return switch (this) {
      case BULLMQ ->
          new Recipe(
              NPM + "bullmq@" + version, NODE + "bullmq.js", List.of("driver.js", "bullmq.js"));
      case CELERY ->
          new Recipe(
              CONDA + "celery=" + version,
              PYTHON + "celery_tasks.py",
              List.of("driver.py", "celery_tasks.py"));
      case PHP -> new Recipe("", "node php.js", List.of("driver.js", "php.js", "session.php"));
      case REDISSON ->
          new Recipe(
              MAVEN + "-f redisson.xml -Dredisson.version=" + version,
              JAVA + "RedissonOrders",
              List.of("redisson.xml", "RedissonOrders"));
      case RQ ->
          new Recipe(
              CONDA + "rq=" + version, PYTHON + "rq_jobs.py", List.of("driver.py", "rq_jobs.py"));
      case SOCKETIO ->
          new Recipe(
              NPM + "@socket.io/redis-adapter@8.3.0 socket.io{,-client}@" + version,
              NODE + "socketio.js",
              List.of("driver.js", "socketio.js"));
      case DJANGO ->
          new Recipe(
              CONDA + "django=" + version,
              PYTHON + "django_pages.py",
              List.of("driver.py", "django_pages.py"));
      case SPRING ->
          new Recipe(
              MAVEN + "-f spring.xml -Dspring-data.version=" + version,
              JAVA + "SpringEvents",
              List.of("spring.xml", "SpringEvents"));
    };
  }

  /** Installs the application if it is missing, and starts its driver. */
  public Driver start(Consumer<String> progress) throws IOException {
    Recipe recipe = recipe();
    Path directory =
        Path.of(System.getProperty("user.home"), ".cache/millrace", this + "-" + version);
    Path complete = directory.resolve(".installed");
    if (!recipe.install().isEmpty() && !Files.exists(complete)) {
      progress.accept("installing " + title() + " into " + directory);
      if (Files.exists(directory)) {
        ServerProcess.delete(directory); // left by an interrupted installation
      }
      try (ShellJob installer =
          new ShellJob(recipe.install() + " >&2", recipe.files(), directory)) {
        installer.awaitSuccess();
      }
      Files.createFile(complete);
    }
    return new Driver(new ShellJob(recipe.drive(), recipe.files(), directory));
  }

  /** The name for {@code --only}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
