/**
 * The cost of syncing two replicas of a text after many replica ids have written to it, as happens
 * when browser tabs generate a new id on each load.
 */
import { ManualClock } from '@ds/clock/memory';
import { Text } from '@ds/crdt';
import { Replicator, type SyncMessage } from '@ds/crdt/sync';
import type { Panel } from '../storage-lsm/growth-plot.ts';

const WRITERS = [10, 100, 1_000, 10_000];
const KEYS = 200;
const IDLE_MS = 60_000;

interface Costs {
  readonly keyBytes: number;
  readonly idleBytes: number;
}

export function syncPanels(): Panel[] {
  const costs = WRITERS.map((writers) => ({ writers, ...costsAfter(writers) }));
  const panel = (title: string, pick: (costs: Costs) => number): Panel => {
    const points = costs.map((each) => ({ x: each.writers, y: pick(each) }));
    return { title, series: [{ name: '@ds/crdt', points }] };
  };
  return [
    panel('a keystroke, bytes', ({ keyBytes }) => keyBytes),
    panel('a second without edits, bytes', ({ idleBytes }) => idleBytes),
  ];
}

function costsAfter(writers: number): Costs {
  const saved = writtenBy(writers);
  const clock = new ManualClock();
  const ends = [1, 2].map((replica) => Text.load(saved, { replica }));
  const handlers: ((from: string, message: SyncMessage) => void)[] = [];
  const queue: { to: number; message: SyncMessage }[] = [];
  let bytes = 0;
  const replicators = ends.map((replicated, self) => {
    const send = (_to: string, message: SyncMessage): void => {
      bytes += message.bytes.length;
      queue.push({ to: 1 - self, message });
    };
    const onMessage = (handle: (from: string, message: SyncMessage) => void) => {
      handlers[self] = handle;
      return () => {};
    };
    const neighbours = { peers: () => [`${1 - self}`], onPeer: () => () => {} };
    return new Replicator({ replicated, clock, neighbours, channel: { send, onMessage } });
  });
  const pass = (ms: number): number => {
    const before = bytes;
    for (let passed = 0; passed < ms; passed += 20) {
      clock.advance(20);
      for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
        handlers[next.to]?.(`${1 - next.to}`, next.message);
      }
    }
    return bytes - before;
  };
  const type = (): number => {
    let sum = 0;
    for (let key = 0; key < KEYS; key += 1) {
      ends[0]?.insert(ends[0].length, 'k');
      sum += pass(20);
    }
    return sum;
  };
  type();
  pass(5_000);
  const idleBytes = pass(IDLE_MS) / (IDLE_MS / 1_000);
  const keyBytes = type() / KEYS - idleBytes * 0.02;
  if (`${ends[0]}` !== `${ends[1]}`) throw new Error('the copies differ');
  for (const replicator of replicators) replicator.close();
  return { keyBytes, idleBytes };
}

/**
 * A text, saved, in which each of so many has typed one character behind the last. Their updates
 * are put together here as docs/format.md of the package draws them: to make a copy for each
 * writer would take minutes.
 */
function writtenBy(writers: number): Uint8Array {
  const bytes: number[] = [];
  const integer = (value: number): void => {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) | 0x80);
    bytes.push(rest);
  };
  const idOf = (writer: number): number => Math.imul(writer + 1, 0x9e3779b1) >>> 0;
  for (let writer = 0; writer < writers; writer += 1) {
    // An insertion with explicit parents and offset.
    bytes.push(writer === 0 ? 0x84 : 0x8c);
    for (const value of [idOf(writer), 0, writer === 0 ? 0 : 1]) integer(value);
    if (writer > 0) for (const value of [idOf(writer - 1), 0, 2 * writer]) integer(value);
    bytes.push(0x78);
  }
  const text = new Text({ replica: 0 });
  text.apply(Uint8Array.from(bytes));
  if (text.length !== writers) throw new Error('the writers were not understood');
  return text.save();
}
