/** Formats results, and asks for confirmation. */
import { isUtf8 } from 'node:buffer';
import { createInterface } from 'node:readline';
import { columns } from '@ds/internal/command';
import { escapeControls, printable, printableJson } from '@ds/internal/terminal';
import { refuseSecret } from '../../member/access/token-format.ts';
import type { WireEntry } from '../admin/cluster-operations.ts';
import type { Table } from '../admin/tables.ts';
import { CommandError } from './exit-codes.ts';

export function linesOf(...lines: readonly string[]): string {
  return lines.map((line) => `${escapeControls(line)}\n`).join('');
}

export function tableOf(table: Table): string {
  const rows = table.map((row, index) =>
    row.map((cell) => escapeControls(index === 0 ? cell.toUpperCase() : cell)),
  );
  return linesOf(...columns(rows));
}

export function entryLine(entry: WireEntry, form: 'text' | 'keys' | 'json'): string {
  if (form === 'json') return `${printableJson(entryJson(entry))}\n`;
  const shown = (text: string | null): string =>
    text === null ? '(deleted)' : printable(Buffer.from(text, 'base64'));
  const values = form === 'keys' ? [] : (entry.siblings ?? [entry.value]);
  const note = entry.transaction === undefined ? '' : '\t(staged)';
  return `${[entry.key, ...values].map(shown).join('\t')}${note}\n`;
}

/** Bytes that are not UTF-8 become `{ base64 }`. */
export function entryJson(entry: WireEntry): Record<string, unknown> {
  const { key, value, version, siblings, transaction } = entry;
  const json = (base64: string): unknown => {
    const bytes = Buffer.from(base64, 'base64');
    return isUtf8(bytes) ? bytes.toString() : { base64 };
  };
  return {
    key: json(key),
    value: value === null ? null : json(value),
    version,
    siblings: siblings?.map(json),
    transaction,
  };
}

/** Has the operator type `answer`. Without a terminal, only `--yes` confirms. */
export async function confirm(consequence: string, answer = 'yes'): Promise<void> {
  refuseSecret('an argument', `${consequence} ${answer}`);
  if (!process.stdin.isTTY) {
    throw new CommandError('NOT_CONFIRMED', `${consequence} Pass --yes to confirm.`);
  }
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const typed = await new Promise<string>((resolve) => {
    lines.once('close', () => resolve(''));
    lines.question(escapeControls(`${consequence} Type '${answer}' to continue: `), resolve);
  });
  lines.close();
  if (typed.trim() !== answer) throw new CommandError('NOT_CONFIRMED', 'nothing was changed');
}
