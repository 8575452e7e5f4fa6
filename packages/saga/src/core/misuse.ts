/**
 * Remembers which errors report a *misuse*: a mistake in a saga's code that this package has detected,
 * such as an invalid option or a result that is not JSON. A misuse that the function
 * does not catch parks the saga. The class of an error cannot say that, because the user's own code
 * may throw a `RangeError` to reject an order.
 */
const misuses = new WeakSet<object>();

export function asMisuse<Thrown>(error: Thrown): Thrown {
  misuses.add(Object(error));
  return error;
}

export function isMisuse(error: unknown): boolean {
  return misuses.has(error as object);
}

/** Wraps a function of this package that throws only for invalid arguments. */
export function reportingMisuse<Args extends unknown[], Result>(
  call: (...args: Args) => Result,
): (...args: Args) => Result {
  return (...args) => {
    try {
      return call(...args);
    } catch (error) {
      throw asMisuse(error);
    }
  };
}
