/**
 * One-time warnings about likely misconfigurations that would silently admit requests.
 *
 * They are not errors, because the patterns can be legitimate. For example, a unit test calls a
 * middleware right after creating it, just like code that creates one per request.
 */
const warned = new Set<string>();

export function warn(advice: string): void {
  console.warn(`@ds/ratelimit: ${advice}`);
}

export function warnOnce(about: string, advice: string): void {
  if (warned.has(about)) return;
  // The set is bounded by the number of distinct mistakes in the program.
  warned.add(about);
  warn(advice);
}

/** Occurrences after which a unit test is an unlikely explanation. */
const WARN_AFTER = 10;
let madeForOne = 0;

/**
 * Detects limiters that are created per request, and therefore never deny any.
 * @param who the public function that creates them
 * @returns a function to call on each request
 */
export function detectPerRequestLimiter(who: string): () => void {
  let isNew = true;
  void Promise.resolve().then(() => {
    isNew = false;
  });
  return () => {
    if (!isNew) return;
    isNew = false;
    madeForOne += 1;
    if (madeForOne < WARN_AFTER) return;
    warnOnce(
      'new',
      `call ${who}() once, not for each request: a new limiter starts with no counts`,
    );
  };
}
