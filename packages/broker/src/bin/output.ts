/** Terminal output in which names, payloads and error messages cannot act as control sequences. */
import { columns, writeOut } from '@ds/internal/command';

/** C0 and C1 controls, line separators and bidirectional controls. */
const CONTROLS = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** Uses JSON's escapes, so escaped JSON still parses to the same value. */
export function printable(text: string): string {
  return text.replace(CONTROLS, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

export function print(lines: readonly string[]): Promise<void> {
  return writeOut(lines.map((line) => `${printable(line)}\n`).join(''));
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
export function table(names: readonly string[], rows: readonly object[]): string[] {
  const cells = (row: object): string[] =>
    names.map((name) => printable(String((row as Record<string, unknown>)[name] ?? '-')));
  return columns([names.map((name) => name.toUpperCase()), ...rows.map(cells)]);
}
