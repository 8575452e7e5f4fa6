/** Parses JSON that a person or another program wrote, and rejects what `JSON.parse` would alter. */

const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"\s*:?|-?\d[\d.eE+-]*|[{}]/gs;
/** A double holds every decimal number of up to 15 digits. */
const SURELY_EXACT = /^-?[\d.]{1,15}$/;
/** `toExponential` gives at most 101 digits. */
const MAX_EXPANSION_DIGITS = 98;
const NEGATIVE_ZERO = /^-0(\.0+)?(e|$)/i;

/**
 * Like `JSON.parse`, but neither rounds a number nor drops a repeated field. It also rejects -0,
 * which `JSON.stringify` writes as 0, unless the caller `keepsNegativeZero`.
 * @throws {SyntaxError} if the text is not JSON
 * @throws {RangeError} naming the number or the field that would be lost
 */
export function parseExactJson(
  text: string,
  options?: {
    readonly keepsNegativeZero?: boolean;
    /** Accepts what {@link isPrintedInteger} does, which `JSON.stringify` may write differently. */
    readonly keepsPrintedIntegers?: boolean;
    /** Limits the checks to some fields of the outermost object, if the caller ignores the others. */
    readonly isRead?: ((field: string) => boolean) | undefined;
  },
): unknown {
  const value: unknown = JSON.parse(text);
  const fieldsByDepth: Set<string>[] = [];
  let isRead = true;
  for (const [token] of text.matchAll(TOKENS)) {
    if (token === '{') fieldsByDepth.push(new Set());
    else if (token === '}') fieldsByDepth.pop();
    else if (token.endsWith(':')) {
      const name: string = JSON.parse(token.slice(0, -1));
      if (fieldsByDepth.length === 1) isRead = options?.isRead?.(name) ?? true;
      if (isRead) addField(fieldsByDepth.at(-1)!, name);
    } else if (!isRead) continue;
    else if (NEGATIVE_ZERO.test(token) && !options?.keepsNegativeZero) throw negativeZero(token);
    else if (options?.keepsPrintedIntegers && isPrintedInteger(token)) continue;
    else if (token[0] !== '"' && !SURELY_EXACT.test(token)) checkNumber(token);
  }
  return value;
}

/**
 * Whether the text is a large double as C's "%.17g" prints it below 10^17: as an integer of up to 17
 * digits, which is exactly its value. A longer integer is more likely an id.
 */
export function isPrintedInteger(text: string): boolean {
  return /^[+-]?\d{16,17}$/.test(text) && BigInt(text) === BigInt(Number(text));
}

function negativeZero(token: string): RangeError {
  return new RangeError(
    `the number ${token.slice(0, 80)} would be stored as 0; remove the sign, or put it in quotes`,
  );
}

function addField(fields: Set<string>, name: string): void {
  if (fields.has(name)) {
    throw new RangeError(`the field ${JSON.stringify(name.slice(0, 80))} is repeated; keep one`);
  }
  fields.add(name);
}

/** Accepts a number that is written back with the same value, or a double printed in more digits. */
function checkNumber(token: string): void {
  const number = Number(token);
  const written = digitsOf(token);
  // Without an exponent, every digit of an integer counts, so it must not be rounded at all.
  const mayBeDouble = Number.isFinite(number) && (!Number.isInteger(number) || /e/i.test(token));
  if (written === digitsOf(String(number))) return;
  if (mayBeDouble && isExpansionOf(number, written)) return;
  throw new RangeError(
    `the number ${token.slice(0, 80)} would be stored as ${number}; put it in quotes`,
  );
}

/**
 * Whether the digits are the double's exact value, rounded to their length. C's "%.17g" prints 0.1
 * as 0.10000000000000001, and pandas prints 12345678.9 as 12345678.9000000004. A tie may have been
 * rounded either way, so the comparison has three further digits.
 */
function isExpansionOf(number: number, digits: string): boolean {
  if (digits.length > MAX_EXPANSION_DIGITS) return false;
  const exact = number.toExponential(digits.length + 2).replace(/e.*|[-.]/g, '');
  const error = BigInt(`${digits}000`) - BigInt(exact);
  return error >= -500n && error <= 500n;
}

/** The significant digits. A rounded number differs in these, whatever its notation. */
function digitsOf(number: string): string {
  const digits = number.replace(/e.*|[-.]/gi, '');
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  return digits.slice(0, end).replace(/^0+/, '');
}
