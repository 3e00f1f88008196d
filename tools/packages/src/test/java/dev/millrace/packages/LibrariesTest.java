package dev.millrace.packages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LibrariesTest {
  @TempDir private Path directory;
  private final List<JsonObject> declared = new ArrayList<>();
  private final List<Jar> originals = new ArrayList<>();

  @Test
  void onlyLibrariesWhoseCodeIsBundledShouldBeListed() throws IOException {
    declare("used", "a/A.class", "META-INF/LICENSE.txt");
    declare("excluded", "b/B.class", "META-INF/LICENSE.txt");

    assertThat(BillOfMaterials.notices(find("a/A.class")))
        .contains("example:used 1.0  MIT", "text of META-INF/LICENSE.txt in used")
        .doesNotContain("excluded");
  }

  @Test
  void shouldIncludeTheLicencesOfCodeLinkedIntoANativeLibrary() throws IOException {
    declare("natives", "liblua5164.so", "LICENSE");
    List<Component> found = find("liblua5164.so");

    assertThat(BillOfMaterials.notices(found)).contains("contains Lua 5.1.5", "PUC-Rio");
    assertThat(BillOfMaterials.sbom("2.0", found)).contains("\"name\": \"Lua\"");
  }

  @Test
  void shouldIncludeTheUpstreamLicenceOfAPortedLibrary() throws IOException {
    declare("re2j", "com/google/re2j/RE2.class");

    assertThat(BillOfMaterials.notices(find("com/google/re2j/RE2.class")))
        .contains("The Go Authors");
  }

  @Test
  void codeOfUnknownOriginShouldFailTheBuild() {
    assertThatIOException().isThrownBy(() -> find("c/C.class")).withMessageContaining("c/C.class");
  }

  @Test
  void anUnknownNativeLibraryShouldFailTheBuild() throws IOException {
    declare("natives", "libnew.so", "LICENSE");

    assertThatIOException()
        .isThrownBy(() -> find("libnew.so"))
        .withMessageContainingAll("libnew.so", "components.json");
  }

  @Test
  void aLibraryWithoutALicenceTextShouldFailTheBuild() throws IOException {
    declare("bare", "a/A.class");

    assertThatIOException()
        .isThrownBy(() -> find("a/A.class"))
        .withMessageContaining("example/bare");
  }

  private List<Component> find(String... bundled) throws IOException {
    return new Libraries(Path.of("embedded"))
        .find(declared, originals, List.of(jar("bundle", bundled)));
  }

  private void declare(String name, String... entries) throws IOException {
    Jar jar = jar(name, entries);
    originals.add(jar);
    String component =
        """
        {"group": "example", "name": "%1$s", "version": "1.0", "purl": "pkg:maven/example/%1$s@1.0",
         "hashes": [{"content": "%2$s"}], "licenses": [{"license": {"id": "MIT"}}]}
        """
            .formatted(name, jar.sha256());
    declared.add(JsonParser.parseString(component).getAsJsonObject());
  }

  private Jar jar(String name, String... entries) throws IOException {
    Path file = directory.resolve(name + ".jar");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      for (String entry : entries) {
        zip.putNextEntry(new ZipEntry(entry));
        zip.write(("text of " + entry + " in " + name).getBytes(UTF_8));
      }
    }
    return new Jar(file);
  }
}
