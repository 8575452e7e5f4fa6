/** Compaction, the deletion of groups, and batches that are too slow. */
import { readFileSync } from 'node:fs';
import { ManualClock } from '@ds/clock/memory';
import { type Journal, openJournal } from '@ds/journal';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Message, openBroker, type Topic, type TopicReadOptions } from '../../src/index.ts';

async function setUp() {
  const clock = new ManualClock();
  const store = new MemoryStore();
  const journal = await openJournal({ store, clock });
  const open = async (on: Journal = journal) => {
    const broker = await openBroker({ journal: on, clock });
    onTestFinished(() => broker.close());
    return broker.topic('t');
  };
  const until = async (condition: () => unknown) => {
    for (let ticks = 0; !(await condition()); ticks += 1) {
      if (ticks > 2_000) throw new Error(`never happened: ${condition}`);
      await new Promise((resolve) => setImmediate(resolve));
      await clock.advance(10);
    }
  };
  return { clock, store, journal, open, until, topic: await open() };
}

async function read(topic: Topic, options?: TopicReadOptions): Promise<Message[]> {
  const messages: Message[] = [];
  for await (const page of topic.read(0, options)) messages.push(...page);
  return messages;
}

const offsetsOf = async (topic: Topic, options?: TopicReadOptions) =>
  (await read(topic, options)).map(({ offset }) => offset);
const keyed = (keys: string) => [...keys].map((key, value) => ({ key, value }));

async function storedMessages(journal: Journal): Promise<number> {
  let count = 0;
  for await (const page of journal.read())
    count += page.filter((it) => it.type === 'message').length;
  return count;
}

describe('compaction', () => {
  it('keeps the last message of each key, and those without one, at their offsets', async () => {
    const { topic, clock, journal } = await setUp();
    await topic.publish([...keyed('aba'), { value: new Uint8Array([1]), headers: { h: 'x' } }]);
    await clock.advance(10);
    await topic.publish(keyed('cbd'));
    const before = await read(topic);
    expect(await topic.compact()).toBe(2);
    expect(await read(topic)).toEqual(before.slice(2));
    expect((await read(topic)).map((it) => it.appendedAt)).toEqual([0, 0, 10, 10, 10]);
    expect(await offsetsOf(topic, { after: 0 })).toEqual([3, 4, 5, 6, 7]);
    expect(await offsetsOf(topic, { after: 4 })).toEqual([5, 6, 7]);
    expect(await offsetsOf(topic, { sinceMs: 5 })).toEqual([5, 6, 7]);
    expect(await storedMessages(journal)).toBe(5);
  });

  it('removes a tombstone only after tombstoneMs', async () => {
    const { topic, clock } = await setUp();
    await topic.publish([...keyed('a'), { key: 'a', value: null }, ...keyed('b')]);
    await topic.compact({ tombstoneMs: 100 });
    expect(await offsetsOf(topic)).toEqual([2, 3]);
    await clock.advance(100);
    await topic.compact({ tombstoneMs: 100 });
    expect(await offsetsOf(topic)).toEqual([3]);
  });

  it('lets a group that is behind continue, but hides no loss to retention', async () => {
    const { topic, until, journal } = await setUp();
    await topic.publish(keyed('xabab'));
    await topic.resetGroup('g', { after: 2 });
    await topic.retain({ maxRecords: 4 });
    await topic.compact();
    const seen: number[] = [];
    topic.consume('g', (messages) => seen.push(...messages.map(({ offset }) => offset)));
    await until(async () => (await topic.groups())[0]!.lag === 0);
    expect(seen).toEqual([4, 5]);
    const removed = { code: 'BROKER_OFFSET_REMOVED' };
    await expect(read(topic, { after: 0 })).rejects.toMatchObject(removed);
    await topic.publish(keyed('cd'));
    await topic.retain({ maxRecords: 1 });
    await expect(read(topic, { after: 3 })).rejects.toMatchObject(removed);
    expect([await offsetsOf(topic), await storedMessages(journal)]).toEqual([[7], 1]);
  });

  it('opens a stored snapshot and a deleted group', async () => {
    const { topic, journal } = await setUp();
    const golden = readFileSync(new URL('../golden/compacted-1.json', import.meta.url), 'utf8');
    for (const { stream, ...record } of JSON.parse(golden)) {
      await journal.append([{ stream, records: [record] }]);
    }
    await journal.retain('ds-topic/t/0', { maxRecords: 1 });
    expect([await offsetsOf(topic), await topic.groups()]).toEqual([[2, 3, 4], []]);
  });

  it('reports a snapshot that has lost records', async () => {
    const { topic, journal } = await setUp();
    await topic.publish(keyed('aabc'));
    await topic.compact();
    await journal.deleteStream('ds-compacted/t/0/1');
    await expect(read(topic)).rejects.toMatchObject({ code: 'BROKER_CORRUPT' });
  });

  it('loses no last value to crashes, rival compactions or concurrent readers', async () => {
    for (let seed = 1; seed <= 12; seed += 1) {
      const random = seededRandom(seed);
      const { topic, journal, open } = await setUp();
      let callsLeft = Infinity;
      const crashing = await open(
        new Proxy(journal, {
          get(target, name: keyof Journal) {
            const isWrite = ['append', 'retain', 'deleteStream'].includes(name as string);
            if (isWrite && callsLeft-- <= 0) return () => Promise.reject(new Error('crashed'));
            const member = target[name];
            return typeof member === 'function' ? member.bind(target) : member;
          },
        }),
      );
      const latest = new Map<string | undefined, unknown>();
      for (let value = 0; value < 24; value += 1) {
        const key = drawOne(random, [...'abcde']);
        await topic.publish({ key, value });
        latest.set(key, value);
        if (random() < 0.6) continue;
        callsLeft = drawInteger(random, 0, 8);
        const first = crashing.compact().catch((error) => expect(error.message).toBe('crashed'));
        const late = async <T>(call: () => Promise<T>) => {
          for (let turn = drawInteger(random, 0, 200); turn > 0; turn -= 1) await undefined;
          return call();
        };
        const rival = random() < 0.5 && late(() => topic.compact());
        const [messages] = await Promise.all([late(() => read(topic)), first, rival]);
        expect(new Map(messages.map((it) => [it.key, it.value])), `seed ${seed}`).toEqual(latest);
        expect(messages.every((it, at) => it.offset > (messages[at - 1]?.offset ?? 0))).toBe(true);
      }
      await topic.compact();
      expect(await storedMessages(journal), `seed ${seed}`).toBe(latest.size);
    }
  });
});

it('a deleted group stops its members, releases retention, and can be recreated', async () => {
  const { topic, until } = await setUp();
  await topic.publish(keyed('abc'));
  await topic.resetGroup('done', 'latest');
  let release: (() => void) | undefined;
  const stuck = () => new Promise<void>((resolve) => (release = resolve));
  const consumer = topic.consume('g', stuck, { onError: () => {} });
  await until(() => release);
  expect(await topic.retain({ consumed: true })).toBe(0);
  expect([await topic.deleteGroup('g'), await topic.deleteGroup('g')]).toEqual([true, false]);
  let error: unknown;
  consumer.done.catch((thrown) => (error = thrown));
  release!();
  await until(() => error);
  expect(error).toMatchObject({ code: 'BROKER_CLOSED', message: expect.stringMatching(/deleted/) });
  expect((await topic.groups()).map(({ name }) => name)).toEqual(['done']);
  expect(await topic.retain({ consumed: true })).toBe(2);
  const seen: number[] = [];
  topic.consume('g', (messages) => seen.push(...messages.map(({ offset }) => offset)));
  await until(() => seen.length > 0);
  expect(seen).toEqual([3]);
});

it('a message that the journal has lost stops its consumer, even one that skips', async () => {
  const { topic, store, journal, until, open, clock } = await setUp();
  for (const message of keyed('abcd')) await topic.publish(message);
  const batches = [...store.range({ prefix: Uint8Array.of(0, 0x6a, 0) })];
  await journal.close();
  await store.write([{ type: 'delete', key: batches.at(-2)!.key }]);
  const damaged = await open(await openJournal({ store, clock }));
  let error: unknown;
  const consumer = damaged.consume('g', () => {}, { whenRemoved: 'skip', onError: () => {} });
  consumer.done.catch((thrown) => (error = thrown));
  await until(() => error);
  expect(error).toMatchObject({ code: expect.stringMatching(/_CORRUPT$/) });
});

it('a batch that is too slow for its timeout is halved until it commits', async () => {
  const { topic, until } = await setUp();
  await topic.publish(keyed('abcdefgh'));
  const sizes: number[] = [];
  const handler = ({ length }: readonly Message[]) => {
    sizes.push(length);
    return length > 2 ? new Promise(() => {}) : undefined;
  };
  topic.consume('g', handler, { timeoutMs: 50, onError: () => {} });
  await until(async () => (await topic.groups())[0]?.lag === 0);
  expect(sizes.slice(0, 3)).toEqual([8, 4, 2]);
});
