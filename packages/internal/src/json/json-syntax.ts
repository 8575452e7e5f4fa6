/**
 * Reports why `JSON.parse` rejected a user's text, in the runtime's words. The text may hold
 * secrets, so the excerpt that the runtime quotes is left out.
 */

/** V8 ends a message with a position or with an excerpt, never with both. */
const POSITION = /(?: in JSON)? at position (\d+)(?: \(line \d+ column \d+\))?$/;
const EXCERPT = /(?:^|, )(?:\.\.\.)?".*"(?:\.\.\.)? is not valid JSON$/s;

/** Completes a sentence that begins with the file's name. */
export function explainSyntaxError(text: string, error: Error): string {
  if (text.trim() === '') return 'is empty; it must hold a JSON object';
  const lines = text.slice(0, positionOf(text, error)).split(/\r\n?|\n/);
  const where = `line ${lines.length}, column ${lines.at(-1)!.length + 1}`;
  return `is not valid JSON at ${where}: ${syntaxProblem(error)}`;
}

/** The cause alone, for a record whose line the caller knows. */
export function syntaxProblem({ message }: Error): string {
  const problem = message.replace(EXCERPT, '').replace(POSITION, '') || 'Unexpected token';
  return `${problem}; JSON has no comments, trailing commas, NaN, Infinity or unquoted text`;
}

function positionOf(text: string, { message }: Error): number {
  if (!EXCERPT.test(message)) return Number(POSITION.exec(message)?.[1] ?? text.trimEnd().length);

  // The unexpected token follows the longest start of the text that does not have this error.
  let low = 0;
  let high = text.length;
  while (high - low > 1) {
    const middle = (low + high) >>> 1;
    if (hasUnexpectedToken(text.slice(0, middle))) high = middle;
    else low = middle;
  }
  return low;
}

function hasUnexpectedToken(text: string): boolean {
  try {
    JSON.parse(text);
    return false;
  } catch (error) {
    return EXCERPT.test((error as Error).message);
  }
}
