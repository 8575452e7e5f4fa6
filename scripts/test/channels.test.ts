/** Keeps the tables and the reference of @ds/otel in step with what the packages publish. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { EVENTS } from '../../packages/otel/src/event-table.ts';
import { OPERATIONS } from '../../packages/otel/src/operation-table.ts';
import { members, ROOT } from '../rules/repository.ts';
import { type Source, sourcesUnder } from '../rules/sources.ts';

/** Channels that yield no spans or metrics, each with the reason. */
const UNMAPPED: Readonly<Record<string, string>> = {
  'ds:trace:detach': 'it only asks tracers to leave their context',
};

function captures(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, captured = '']) => captured);
}

/** A name is a literal, or a template whose events are in the file's `Event` type or `channel()` calls. */
function channelsIn({ file, text }: Source): string[] {
  const literals = captures(text, /'(ds:[\w-]+:[\w-]+)'/g);
  const prefixes = captures(text, /[cC]hannel(?:<.*>)?\(\s*`(ds:[^$`]*)\$/g);
  const events = [
    ...captures(captures(text, /type Event =([^;]*);/g).join(), /'([\w-]+)'/g),
    ...captures(text, /\bchannel\('([\w-]+)'\)/g),
  ];
  if (prefixes.length > 0 && events.length === 0) {
    throw new Error(`${file} computes a channel's name; write it as a literal`);
  }
  return [...literals, ...prefixes.flatMap((prefix) => events.map((event) => prefix + event))];
}

it('@ds/otel maps exactly the channels that the packages publish', () => {
  const published = members()
    .filter(({ name, folder }) => folder.startsWith('packages/') && name !== '@ds/otel')
    .flatMap(({ folder }) => sourcesUnder(ROOT, `${folder}/src`))
    .flatMap(channelsIn);
  const listed = [EVENTS, OPERATIONS, UNMAPPED].flatMap(Object.keys);
  const advice = 'update the tables in packages/otel/src, or UNMAPPED in this file';
  expect([...new Set(published)].sort(), advice).toEqual(listed.sort());
});

it('the reference gives each channel with its metrics and attributes', () => {
  const page = readFileSync(join(ROOT, 'packages/otel/docs/channels.md'), 'utf8').split('\n');
  const names = [
    ...Object.entries(EVENTS).map(([channel, { metrics, dimensions }]) => ({
      channel,
      metrics,
      dimensions,
    })),
    ...Object.entries(OPERATIONS).map(([channel, each]) => ({
      channel,
      metrics: each.messages ? [each.duration, each.messages] : [each.duration],
      dimensions: { ...each.dimensions, ...each.details, ...each.keys },
    })),
  ];
  const missing = names.flatMap(({ channel, metrics, dimensions }) => {
    const rows = page.filter((line) => line.startsWith(`| \`${channel}\``)).join();
    return [...metrics.map(({ name }) => name), ...Object.keys(dimensions)]
      .filter((name) => !rows.includes(`\`${name}\``))
      .map((name) => `${channel}: ${name}`);
  });
  expect(missing).toEqual([]);
});
