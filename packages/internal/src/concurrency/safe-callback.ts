/**
 * Invokes a user's listener without waiting for it. The listener may be async. Its errors are
 * logged, so they neither disturb the caller nor terminate the process.
 * @param who the prefix of the log message, as in `@ds/resilience: onChange`
 */
export function invokeSafely<Event>(
  who: string,
  listener: (event: Event) => unknown,
  event: Event,
): void {
  const warn = (thrown: unknown): void => console.warn(`${who} failed:`, thrown);
  try {
    Promise.resolve(listener(event)).catch(warn);
  } catch (thrown) {
    warn(thrown);
  }
}
