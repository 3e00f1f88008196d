package dev.millrace.engine.json;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.json.Changes.Action;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Decimal;

/**
 * JSON.NUMINCRBY and related commands, JSON.TOGGLE and JSON.STRAPPEND.
 *
 * <p>Owned by: executor thread.
 */
final class ScalarChanges {
  /**
   * An arithmetic operation. The result is an integer if both operands are integers, otherwise a
   * double.
   */
  enum Operation {
    ADD,
    MULTIPLY,
    POWER;

    long exact(long left, long right) {
      return switch (this) {
        case ADD -> Math.addExact(left, right);
        case MULTIPLY -> Math.multiplyExact(left, right);
        case POWER -> Math.powExact(left, Math.toIntExact(right));
      };
    }

    double rounded(double left, double right) {
      return switch (this) {
        case ADD -> left + right;
        case MULTIPLY -> left * right;
        case POWER -> StrictMath.pow(left, right);
      };
    }
  }

  private static final CommandError NOT_A_NUMBER =
      new CommandError("ERR the operand is not a JSON number");
  private static final CommandError OVERFLOW = CommandError.ofData("ERR numeric overflow");
  private static final CommandError NOT_FINITE = CommandError.ofData("ERR result is not a number");

  private static final String ARITHMETIC = "the type or precision of this result";

  /**
   * Below this magnitude, valkey-json formats an integral sum without a decimal point or exponent.
   */
  private static final double PLAIN_SUM_LIMIT = 1e17;

  private final Workspace work;
  private final Commit commit;
  private final Document document;
  private final Text values;
  private final Text results;

  /** The length of the running command's operand: a number's text, or a string's decoded bytes. */
  private int operandBytes;

  private boolean operandHasNul;

  ScalarChanges(Workspace work, Commit commit) {
    this.work = work;
    this.commit = commit;
    this.document = work.document;
    this.values = work.values;
    this.results = work.results.text;
  }

  CommandHandler arithmetic(Operation operation, String event) {
    KindChange change =
        new KindChange(
            work,
            commit,
            Kind.NUMBER,
            event,
            match -> calculate(operation, work.matches.node(match)));
    return call -> {
      if (operation == Operation.POWER) {
        work.dialect.onlyRedis();
      }
      work.parsePath(call, 2);
      work.parseValue(call, 3);
      if (Kind.of(values.at(0)) != Kind.NUMBER) {
        throw NOT_A_NUMBER;
      }
      operandBytes = values.length();
      change.run(call, 2);
      if (call.reply().protocol() == 3) {
        work.results.replyAll(call.reply(), Results.Form.EXPANDED);
      } else if (work.path.isLegacy()) {
        change.reply(call, Results.Form.TEXT);
      } else {
        work.scratch.clear();
        work.results.appendArray(work.scratch);
        call.reply().bulk(work.scratch.address(), work.scratch.length());
      }
    };
  }

  private void calculate(Operation operation, int node) {
    int value = work.matches.valueOf(node);
    int bytes = document.end(value) - value;
    long left = document.address(value);
    long right = values.address();
    int from = values.length();
    if (!Decimal.isLong(left, bytes)
        || !Decimal.isLong(right, operandBytes)
        || !appendExact(
            operation, Decimal.parse(left, bytes), Decimal.parse(right, operandBytes))) {
      appendRounded(
          operation,
          work.numbers.value(left, left + bytes),
          work.numbers.value(right, right + operandBytes));
    }
    work.set(node, from, values.length());
    results.append(values, from, values.length());
  }

  /**
   * Computes the result with integer arithmetic and appends it. Returns false if the caller must
   * use doubles instead, to reproduce valkey-json's result. valkey-json uses doubles for
   * multiplication and on overflow.
   */
  private boolean appendExact(Operation operation, long left, long right) {
    try {
      long result = operation.exact(left, right);
      if (operation == Operation.MULTIPLY
          && (result != (long) ((double) left * (double) right) || result == Long.MAX_VALUE)
          && work.dialect.isValkey(ARITHMETIC)) {
        return false;
      }
      values.appendInteger(result);
      return true;
    } catch (ArithmeticException e) {
      if (work.dialect.isValkey(ARITHMETIC)) {
        return false;
      }
      throw OVERFLOW;
    }
  }

  private void appendRounded(Operation operation, double left, double right) {
    double result = operation.rounded(left, right);
    if (!Double.isFinite(result)) {
      throw NOT_FINITE;
    }
    // Replicate the result instead of the command. A valkey-json replica that did the arithmetic
    // itself would store the number with 17 digits.
    work.dialect.notPortable();
    boolean fits =
        operation == Operation.ADD
            ? Math.abs(result) < PLAIN_SUM_LIMIT
            : result >= -0x1p63 && result < 0x1p63;
    if (fits && result == Math.rint(result) && work.dialect.isValkey(ARITHMETIC)) {
      values.appendInteger((long) result);
    } else {
      work.numbers.append(result, values);
    }
  }

  CommandHandler toggle() {
    KindChange change =
        new KindChange(
            work, commit, Kind.BOOLEAN, "json.toggle", match -> toggle(work.matches.node(match)));
    return call -> {
      work.parsePath(call, 2);
      change
          .run(call, 2)
          .reply(call, work.path.isLegacy() ? Results.Form.TEXT : Results.Form.EXPANDED);
    };
  }

  private void toggle(int node) {
    boolean becomes = document.at(work.matches.valueOf(node)) == 'f';
    int from = values.length();
    values.append(Boolean.toString(becomes));
    work.set(node, from, values.length());
    results.append(work.path.isLegacy() ? Boolean.toString(becomes) : becomes ? "1" : "0");
  }

  CommandHandler appendString() {
    KindChange change =
        new KindChange(
            work,
            commit,
            Kind.STRING,
            "json.strappend",
            match -> appendString(work.matches.node(match)));
    return call -> {
      JsonArguments.requireAtMost(call, 4);
      work.parsePath(call, call.argc() == 4 ? 2 : call.argc());
      work.parseValue(call, call.argc() - 1);
      if (Kind.of(values.at(0)) != Kind.STRING) {
        throw Workspace.wrongKind(Kind.STRING);
      }
      operandBytes = work.stringLength(values.address(), values.length());
      operandHasNul = decodedHasNul(values.length());
      change.run(call, 2).reply(call, Results.Form.EXPANDED);
    };
  }

  private void appendString(int node) {
    int value = work.matches.valueOf(node);
    int end = document.end(value);
    work.edits.replace(end - 1, end - 1, 1, values.length() - 1);
    results.appendInteger(
        work.stringLength(document.address(value), end - value) + (long) operandBytes);
    boolean hasNul = operandHasNul || decodedHasNul(end - value);
    if (hasNul) {
      work.dialect.refuseValkey("JSON.STRAPPEND with U+0000");
    }
    work.changes.add(hasNul ? Action.REWRITE : Action.REPEAT, node);
  }

  /** Whether the last decoded string contains U+0000, at which valkey-json would truncate it. */
  private boolean decodedHasNul(int quotedBytes) {
    int bytes = work.scratch.length();
    return bytes + 2 < quotedBytes && work.scratch.hasAnyOf("\0", 0, bytes);
  }
}
