/**
 * Replays the scripts, each of which explains one history and has its transcript below the line `----`.
 * After a change of an alert, `npx vitest run THIS_FILE --update` rewrites the transcripts for review.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseHistory } from './histories.ts';
import { transcriptOf } from './transcript.ts';

const SCRIPTS = join(import.meta.dirname, 'scripts');
const DIVIDER = '----\n';

it.each(readdirSync(SCRIPTS))('%s', async (name) => {
  const file = join(SCRIPTS, name);
  const [head] = readFileSync(file, 'utf8').replaceAll('\r', '').split(DIVIDER) as [string];
  const field = (key: string): string => new RegExp(`^${key} +(.*)$`, 'm').exec(head)?.[1] ?? '';

  const { entrance } = await import(
    new URL(`entrances/${field('entrance')}.ts`, import.meta.url).href
  );
  const choices = field('choices').split(',').filter(Boolean).map(Number);
  const options = { seed: 1, entranceOf: () => entrance };
  const { text, outcome } = await transcriptOf(parseHistory(field('history')), options, choices);

  if (!outcome.isExempt) expect(outcome.violation, text).toBeUndefined();
  await expect(head + DIVIDER + text).toMatchFileSnapshot(file);
});
