/** The result for people: a Markdown table, with each row's target. */
import type { Result } from './bench.ts';

export function table({ rows, contenders, machine, rounds, syncs }: Result): string {
  const head = ['', 'unit', 'ours', 'peer', 'times better', 'spread', 'target', 'met'];
  const body = rows.map((row) => [
    row.name,
    row.unit,
    figure(row.ours),
    `${figure(row.peer)} (${row.peerName})`,
    row.ratio.toFixed(2),
    row.spread.map((ratio) => ratio.toFixed(2)).join(' to '),
    row.target ?? '',
    row.met === null ? '' : row.met ? 'yes' : 'no',
  ]);
  const notes = contenders.map(
    ({ name, version, configuration }) => `- ${name} ${version}: ${configuration}`,
  );
  const counted = Object.entries(syncs ?? {}).map(([name, count]) => `${name} ${count}`);
  const syncNote = counted.length > 0 ? `Syncs seen by strace: ${counted.join(', ')}.` : '';
  const about = `${machine}, medians of ${rounds} rounds.`;
  return [about, '', markdownTable(head, body), '', ...notes, syncNote].join('\n').trimEnd();
}

/** Columns of plain numbers are aligned to the right. */
export function markdownTable(
  head: readonly string[],
  body: readonly (readonly string[])[],
): string {
  const rule = head.map((_, column) =>
    body.every((cells) => /^[\d,.]*$/.test(cells[column]!)) ? '--:' : '---',
  );
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [line(head), `|${rule.join('|')}|`, ...body.map(line)].join('\n');
}

/** Three significant digits, and thousands set apart. */
export function figure(value: number): string {
  if (value === 0) return '0';
  const digits = Math.max(0, 2 - Math.floor(Math.log10(Math.abs(value))));
  const rounded = digits === 0 ? Math.round(value) : Number(value.toFixed(Math.min(digits, 6)));
  return rounded.toLocaleString('en-US', { maximumFractionDigits: 6 });
}
