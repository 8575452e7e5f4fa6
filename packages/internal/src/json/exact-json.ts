/** Parses JSON that a person or another program wrote, and rejects what `JSON.parse` would alter. */

const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"\s*:?|-?\d[\d.eE+-]*|[{}]/gs;
/** A double holds every decimal number of up to 15 digits. */
const SURELY_EXACT = /^-?[\d.]{1,15}$/;
const NEGATIVE_ZERO = /^-0(\.0+)?(e|$)/i;

/**
 * Like `JSON.parse`, but neither rounds a number nor drops a repeated field. It also rejects -0,
 * which `JSON.stringify` writes as 0, unless the caller `keepsNegativeZero`.
 * @throws {SyntaxError} if the text is not JSON
 * @throws {RangeError} naming the number or the field that would be lost
 */
export function parseExactJson(
  text: string,
  options?: { readonly keepsNegativeZero?: boolean },
): unknown {
  const value: unknown = JSON.parse(text);
  const fieldsByDepth: Set<string>[] = [];
  for (const [token] of text.matchAll(TOKENS)) {
    if (token === '{') fieldsByDepth.push(new Set());
    else if (token === '}') fieldsByDepth.pop();
    else if (token.endsWith(':')) addField(fieldsByDepth.at(-1)!, JSON.parse(token.slice(0, -1)));
    else if (NEGATIVE_ZERO.test(token) && !options?.keepsNegativeZero) throw negativeZero(token);
    else if (token[0] !== '"' && !SURELY_EXACT.test(token)) checkNumber(token);
  }
  return value;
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

/** Accepts a number that is written back with the same value, or that has 17 digits of a double. */
function checkNumber(token: string): void {
  const number = Number(token);
  const written = digitsOf(token);
  const isFraction = Number.isFinite(number) && !Number.isInteger(number);
  if (written === digitsOf(String(number))) return;
  // C's "%.17g" prints 0.1 as 0.10000000000000001.
  if (isFraction && written === digitsOf(number.toPrecision(17))) return;
  throw new RangeError(
    `the number ${token.slice(0, 80)} would be stored as ${number}; put it in quotes`,
  );
}

/** The significant digits. A rounded number differs in these, whatever its notation. */
function digitsOf(number: string): string {
  const digits = number.replace(/e.*|[-.]/gi, '');
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  return digits.slice(0, end).replace(/^0+/, '');
}
