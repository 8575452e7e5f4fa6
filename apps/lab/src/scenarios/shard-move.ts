/** A range moves between two shards while an application writes to it through a stale map. */
import { sleep } from '@ds/clock';
import type { Entry } from '@ds/kv';
import { printBytes } from '../contents.ts';
import { persist, textOf } from '../machine.ts';
import type { Label } from '../recording.ts';
import type { Scenario } from '../stage.ts';
import { Workload } from '../workload.ts';
import { type Access, kvLabels, openRouter, serveShard } from './shards.ts';

const KEYS = [...'abcdefgh'];
const MOVE_AT_MS = 2_000;

// The second byte of a system key, and the start of a moved value. See docs/format.md of @ds/shard.
const OWNERSHIP = 2;
const MAP = 3;
const ENVELOPE = 0xf5;

const isSystem = (key: Uint8Array, tag: number): boolean => key[0] === 0 && key[1] === tag;

interface Ownership {
  readonly state: string;
  readonly start: { readonly $hex: string };
  readonly end?: { readonly $hex: string };
}

/** Parses a map or an ownership key: a header line, and JSON. */
function documentOf<Fields>(value: Uint8Array): Fields {
  return JSON.parse(textOf(value).split('\n')[1]!) as Fields;
}

/** Whether a shard with these entries accepts requests for `key`. */
function serves(entries: readonly Entry[], key: string): boolean {
  const hex = key.charCodeAt(0).toString(16);
  return entries.some((entry) => {
    if (!isSystem(entry.key, OWNERSHIP)) return false;
    const { state, start, end } = documentOf<Ownership>(entry.value);
    return state === 'serving' && start.$hex <= hex && (end === undefined || hex < end.$hex);
  });
}

function describe({ type, key, value }: Access): Label | undefined {
  if (isSystem(key, MAP))
    return { text: type === 'get' ? 'read map' : 'update map', tone: 'violet' };
  if (isSystem(key, OWNERSHIP)) return value ? { text: 'set owner', tone: 'warn' } : undefined;
  if (key[0] === 0) return undefined;
  if (type === 'delete') return { text: 'delete copies', tone: 'warn' };
  if (value?.[0] === ENVELOPE) return { text: 'copy keys', tone: 'warn' };
  return { text: `${type} ${textOf(key)}`, tone: 'accent' };
}

function printKey(key: Uint8Array): string {
  if (isSystem(key, MAP)) return 'the map';
  if (isSystem(key, OWNERSHIP)) return 'the ownership of a range';
  return key[0] === 0 ? 'a system key' : textOf(key);
}

function printValue(key: Uint8Array, value: Uint8Array): string {
  if (isSystem(key, MAP)) return `epoch ${documentOf<{ epoch: number }>(value).epoch}`;
  if (isSystem(key, OWNERSHIP)) return documentOf<Ownership>(value).state;
  if (key[0] === 0) return printBytes(value);
  return value[0] === ENVELOPE ? 'a moved value' : textOf(value);
}

export const shardMove: Scenario = (stage) => {
  const { world } = stage;
  const shards = stage.addNodes(['s1', 's2'], serveShard, (read, id) => {
    const entries = read() ?? [];
    const stored = entries.filter(({ key }) => key[0] !== 0).map(({ key }) => textOf(key));
    const served = KEYS.filter((key) => serves(entries, key));
    const hasCopies = stored.some((key) => !served.includes(key));
    const news = {
      s1:
        served.length > 0 && !served.includes('h')
          ? 's1 freezes e to h, and rejects requests for them'
          : undefined,
      s2: served.includes('h')
        ? 's2 now serves e to h'
        : hasCopies
          ? 's2 holds copies, but does not serve them yet'
          : undefined,
    };
    return {
      role: 'shard',
      detail: served.length > 0 ? `serves ${served[0]} to ${served.at(-1)}` : 'serves nothing',
      cells: stored.map((text) => ({ text, tone: 'good', isTentative: !served.includes(text) })),
      news: news[id as 's1' | 's2'],
    };
  });
  stage.addNodes(['map'], serveShard, (read) => {
    const stored = read()?.find(({ key }) => isSystem(key, MAP));
    const detail = stored ? `epoch ${documentOf<{ epoch: number }>(stored.value).epoch}` : 'empty';
    return { role: 'authority', detail };
  });
  const app = stage.addNodes(
    ['app'],
    (environment) => openRouter(environment, 'map'),
    (router) => ({
      role: 'router',
      detail: `sends e–h to ${router.shardOf('e')}`,
      news:
        router.shardOf('e') === 's2' ? 'The app has read the new map, and routes to s2' : undefined,
    }),
  );
  const mover = stage.addNodes(
    ['mover'],
    async (environment) => {
      const { clock } = environment;
      // Lets the app create the store, which keeps the first messages few.
      await sleep(clock, Math.max(0, MOVE_AT_MS - 500 - world.now));
      const router = await openRouter(environment, 'map');
      const state = { phase: 'waiting' };
      clock.setTimer(Math.max(0, MOVE_AT_MS - world.now), async () => {
        state.phase = 'moving';
        stage.note('protocol', 'mover', 'The mover starts to move e to h from s1 to s2');
        await persist(clock, () => router.move({ gte: 'e' }, 's2'));
        state.phase = 'done';
        stage.note('protocol', 'mover', 'The move is complete');
      });
      return state;
    },
    ({ phase }) => ({ role: phase, tone: phase === 'moving' ? 'accent' : 'quiet' }),
  );
  const load = { keys: KEYS, visitorKey: 'e', firstMs: 1_900, intervalMs: 220, writeShare: 0.7 };
  const workload = new Workload(stage, { nodes: ['app'], kvOf: app, ...load });
  let isFilled = false;
  stage.every(0, 50, async () => {
    if (isFilled || app('app') === undefined) return;
    isFilled = true;
    await Promise.all(KEYS.map((key) => workload.write('app', key, 0)));
  });
  const ownersOf = (key: string): string[] =>
    ['s1', 's2'].filter((id) => serves(shards(id)?.() ?? [], key));
  return {
    label: kvLabels({ describe, printKey, printValue }),
    call: (node, name) => workload.call(node, name),
    async script({ wait, inject }) {
      await wait(5_000);
      await inject({ kind: 'crash', node: 's1' });
      await wait(1_200);
      await inject({ kind: 'restart', node: 's1' });
    },
    isSettled: () =>
      workload.isVerified && mover('mover')?.phase === 'done' && ownersOf('h').includes('s2'),
    checks() {
      const misplaced = KEYS.filter((key) => ownersOf(key).join() !== (key < 'e' ? 's1' : 's2'));
      const holds = misplaced.length === 0;
      const detail = holds
        ? 'In the end, only s1 serves a to d, and only s2 serves e to h.'
        : `These keys have the wrong owners: ${misplaced.join(', ')}.`;
      return [workload.check(), { property: 'One owner', holds, detail }];
    },
  };
};
