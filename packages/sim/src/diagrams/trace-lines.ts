/** Serializes a trace as JSON Lines, with bytes as hexadecimal strings and bigints as strings. */

import type { TraceEvent } from '../kernel/trace.ts';

/** Formats a trace as JSON Lines with `atMs`, `node` (absent for the world), `kind` and `data`. */
export function traceLines(trace: readonly TraceEvent[]): string {
  return trace.map((event) => `${JSON.stringify(event, readable)}\n`).join('');
}

/** `JSON.stringify` replacer that renders bigints and byte arrays as readable strings. */
export function readable(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return `${value}n`;
  if (!(value instanceof Uint8Array)) return value;
  return value.toHex();
}
