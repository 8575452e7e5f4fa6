/** Terminal output in which names, payloads and error messages cannot act as control sequences. */

/** C0 and C1 controls, line separators and bidirectional controls. */
const CONTROLS = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** The reader of the pipe has exited early, as `head` does. This is not a failure. */
export class OutputClosed extends Error {}

/** Uses JSON's escapes, so escaped JSON still parses to the same value. */
export function printable(text: string): string {
  return text.replace(CONTROLS, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Resolves when standard output has accepted the lines, so a slow reader applies backpressure. */
export function print(lines: readonly string[]): Promise<void> {
  const text = lines.map((line) => `${printable(line)}\n`).join('');
  return new Promise((resolve, reject) => {
    process.stdout.write(text, (error?: NodeJS.ErrnoException | null) => {
      if (!error) resolve();
      else reject(error.code === 'EPIPE' ? new OutputClosed() : error);
    });
  });
}

/** A line of JSON. A field that holds bytes is printed as `<field>Base64`. */
export function jsonLine(fields: object): string {
  const entries = Object.entries(fields).map(([name, value]) =>
    value instanceof Uint8Array
      ? [`${name}Base64`, Buffer.from(value).toString('base64')]
      : [name, value],
  );
  return JSON.stringify(Object.fromEntries(entries));
}

/** Aligned columns under their uppercase names. */
export function table(columns: readonly string[], rows: readonly object[]): string[] {
  const cell = (row: object, column: string): string =>
    printable(String((row as Record<string, unknown>)[column] ?? '-'));
  const cells = [
    columns.map((column) => column.toUpperCase()),
    ...rows.map((row) => columns.map((column) => cell(row, column))),
  ];
  const widths = columns.map((_, at) =>
    cells.reduce((max, row) => Math.max(max, row[at]!.length), 0),
  );
  return cells.map((row) =>
    row
      .map((text, at) => text.padEnd(widths[at]!))
      .join('  ')
      .trimEnd(),
  );
}
