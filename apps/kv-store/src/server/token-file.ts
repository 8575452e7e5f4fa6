/** The format of `--token-file`: one `NAME SECRET` per line, with empty lines and `#` comments. */

const MIN_SECRET_BYTES = 16;
const MAX_CLIENTS = 1_000;

/**
 * Returns the secrets by client name.
 * @throws {RangeError} naming the invalid line.
 */
export function parseTokenFile(text: string): Map<string, string> {
  const secrets = new Map<string, string>();
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const [, name, secret] = /^\s*([^\s/]{1,100})\s+(\S+)\s*$/.exec(line) ?? [];
    const where = `line ${index + 1}`;
    if (name === undefined || secret === undefined) {
      throw new RangeError(`${where} must be a name without '/', a space and a secret`);
    }
    if (Buffer.byteLength(name) > 100)
      throw new RangeError(`${where} has a name longer than 100 bytes`);
    if (Buffer.byteLength(secret) < MIN_SECRET_BYTES) {
      throw new RangeError(`${where} has a secret shorter than ${MIN_SECRET_BYTES} bytes`);
    }
    if (secrets.has(name)) throw new RangeError(`${where} repeats the name '${name}'`);
    secrets.set(name, secret);
  }
  const { size } = secrets;
  if (size < 1 || size > MAX_CLIENTS) {
    throw new RangeError(`the file must list 1 to ${MAX_CLIENTS} clients, got ${size}`);
  }
  return secrets;
}
