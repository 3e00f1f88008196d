package dev.millrace.engine.protocol;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.ReflectionAccessFilter.FilterResult;

/** Writes maps, collections, strings, booleans, finite numbers and nulls as JSON. */
public final class Json {
  private static final Gson GSON =
      new GsonBuilder()
          .serializeNulls()
          .disableHtmlEscaping()
          // The names of a class's fields must not become a format by accident.
          .addReflectionAccessFilter(_ -> FilterResult.BLOCK_ALL)
          .create();

  private Json() {}

  public static String of(Object value) {
    return GSON.toJson(value);
  }
}
