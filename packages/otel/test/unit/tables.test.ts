import { channel } from 'node:diagnostics_channel';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import * as conventions from '@opentelemetry/semantic-conventions/incubating';
import { expect, it } from 'vitest';
import { EVENTS } from '../../src/event-table.ts';
import { OPERATIONS } from '../../src/operation-table.ts';
import { operate } from '../operate.ts';
import { type Sdk, startSdk, startTelemetry } from '../sdk.ts';

const MARKER = 'private-marker';

/** Publishes the marker on every channel, in every fact that can hold user data. */
async function publishMarker(sdk: Sdk): Promise<void> {
  const error = new Error(MARKER, { cause: MARKER });
  const facts = {
    key: new TextEncoder().encode(MARKER),
    keys: [MARKER],
    value: MARKER,
    error,
    stream: MARKER,
    sagaId: MARKER,
    problem: error,
    member: { metadata: MARKER },
  };
  await sdk.inSpan(async () => {
    for (const name of Object.keys(EVENTS))
      channel(name).publish({ ...facts, step: { at: MARKER } });
    for (const name of Object.keys(OPERATIONS)) {
      const failing = operate(name.slice('ds:'.length) as 'a:b', facts, () =>
        Promise.reject(error),
      );
      await expect(failing).rejects.toBe(error);
    }
  });
}

it('no key or error message is exported by default', async () => {
  const sdk = startSdk();
  const telemetry = startTelemetry();
  await publishMarker(sdk);
  expect(sdk.spans()).toHaveLength(Object.keys(OPERATIONS).length + 1);
  expect(telemetry.status().errors.message).toBe(0);
  expect(await sdk.exported()).not.toContain(MARKER);
});

it('includeKeys adds keys to span attributes only', async () => {
  const sdk = startSdk();
  startTelemetry({ includeKeys: true });
  await publishMarker(sdk);
  const spans = sdk.spans();
  const marked = spans.flatMap((span) =>
    Object.keys(span.attributes).filter((name) => span.attributes[name] === MARKER),
  );
  expect(new Set(marked)).toEqual(new Set(['ds.key', 'ds.saga.id', 'ds.eventstore.stream']));
  const rest = spans.map(({ name, status, events }) => [name, status, events]);
  expect(JSON.stringify([rest, [...(await sdk.collect())]])).not.toContain(MARKER);
});

it('a binary key is escaped and truncated', async () => {
  const sdk = startSdk();
  startTelemetry({ includeKeys: true });
  await operate('cache:load', { key: Uint8Array.of(0, 0x25, 0xff, ...Array(1000).fill(0x61)) });
  expect(sdk.spans()[0]!.attributes['ds.key']).toBe('%00%25%ff'.padEnd(256, 'a'));
});

it('includeErrorMessages describes failed spans', async () => {
  const sdk = startSdk();
  startTelemetry({ includeErrorMessages: true });
  await publishMarker(sdk);
  expect(sdk.spans('transaction')).toMatchObject([
    { status: { message: MARKER }, events: [{ attributes: { 'exception.message': MARKER } }] },
  ]);
  expect(JSON.stringify([...(await sdk.collect())])).not.toContain(MARKER);
});

it('events become counters, histograms in seconds, and span events', async () => {
  const sdk = startSdk();
  startTelemetry();
  channel('ds:raft:apply').publish({ node: 'a', firstIndex: 3, lastIndex: 7 });
  channel('ds:raft:sync').publish({ node: 'a', elapsedMs: 20 });
  channel('ds:raft:failure').publish({ node: 'a', error: new RangeError('full') });
  await sdk.inSpan(() => channel('ds:txn:retry').publish({ code: 'TXN_CONFLICT' }));
  expect(await sdk.values('ds.raft.entries.applied', { 'ds.node': 'a' })).toEqual([5]);
  expect(await sdk.values('ds.raft.failures', { 'error.type': 'RangeError' })).toEqual([1]);
  expect((await sdk.collect()).get('ds.raft.sync.duration')!.dataPoints).toMatchObject([
    { value: { sum: 0.02 } },
  ]);
  expect(sdk.spans()[0]!.events).toMatchObject([
    { name: 'ds.txn.retry', attributes: { 'error.type': 'TXN_CONFLICT' } },
  ]);
});

const operations = Object.values(OPERATIONS);
const events = Object.values(EVENTS);
const metrics = [
  ...operations.flatMap(({ duration, messages }) => (messages ? [duration, messages] : duration)),
  ...events.flatMap((mapping) => mapping.metrics),
].map(({ name }) => name);

it('every name outside ds.* is one of the semantic conventions', () => {
  const known = new Set<unknown>(Object.values(conventions));
  const attributes = [
    ...operations.flatMap((each) => [each.constants, each.dimensions, each.details, each.keys]),
    ...events.map((each) => each.dimensions),
  ].flatMap((map) => Object.keys(map ?? {}));
  const foreign = [...attributes, ...metrics].filter((name) => !name.startsWith('ds.'));
  expect(foreign).toContain('rpc.system.name');
  expect(foreign.filter((name) => !known.has(name))).toEqual([]);
});

it('no metric name is used twice, or is the namespace of another', () => {
  const clashes = metrics.filter((name, i) =>
    metrics.some((other, j) => i !== j && `${other}.`.startsWith(`${name}.`)),
  );
  expect(clashes).toEqual([]);
});

it('a standard metric has the description of the conventions', () => {
  const entry = createRequire(import.meta.url).resolve('@opentelemetry/semantic-conventions');
  const declarations = ['stable', 'experimental']
    .map((kind) => readFileSync(entry.replace(/index\.cjs$/, `${kind}_metrics.d.mts`), 'utf8'))
    .join('')
    .split('/**');
  const standard = operations
    .flatMap(({ duration, messages }) => (messages ? [duration, messages] : duration))
    .filter(({ name }) => !name.startsWith('ds.'));
  expect(standard).not.toEqual([]);
  for (const { name, description } of standard) {
    expect(declarations.find((text) => text.includes(`"${name}"`))).toContain(
      ` * ${description}\n`,
    );
  }
});
