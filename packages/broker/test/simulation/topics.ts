/**
 * Every process publishes to a topic, and joins and leaves a consumer group that copies it to a
 * second topic and counts each message in the journal's store. Every third seed adds resets and
 * retention.
 */
import { sleep } from '@ds/clock';
import { drawOne } from '@ds/sim';
import type { Transaction } from '@ds/storage';
import type { Topic } from '../../src/index.ts';
import { drain, Replay } from './replay.ts';
import { type Coverage, LEASE_MS, type Process, Stage, type Tamper } from './stage.ts';

const PARTITIONS = 3;
/** Injected faults and fenced commits are expected. An error that stops a consumer is not. */
const GROUP = { sessionTimeoutMs: 2 * LEASE_MS, onError: () => {} };

interface Published {
  readonly key: string;
  /** Only an id lets the journal recognize a duplicated append. */
  readonly hasId: boolean;
  readonly calledAtMs: number;
  acknowledgedAtMs?: number;
}

interface Owner {
  readonly process: Process;
  readonly partition: number;
  readonly signal: AbortSignal;
  readonly member: { isClosed: boolean };
}

export async function simulateTopics(seed: number, tamper?: Tamper): Promise<Coverage> {
  const stage = new Stage(seed, tamper);
  const { world } = stage;
  const published: Published[] = [];
  const handling = new Set<Owner>();
  const totals = { batches: 0, leaves: 0, shutdowns: 0 };
  const replay = seed % 3 === 0 ? new Replay(stage) : undefined;

  async function produce({ clock, random, attempt, insist }: Process, input: Topic): Promise<void> {
    while (stage.isStormy) {
      const value = published.length;
      const key = drawOne(random, ['k1', 'k2', 'k3', 'k4', 'k5']);
      const entry: Published = { key, hasId: random() < 0.6, calledAtMs: world.now };
      published.push(entry);
      const result = await (entry.hasId
        ? insist(() => input.publish({ key, value, id: `m${value}` }).then(() => true))
        : attempt(() => input.publish({ key, value }).then(() => true)));
      if (result) entry.acknowledgedAtMs = world.now;
      await sleep(clock, random() * 700);
    }
  }

  function consume(process: Process, input: Topic, output: Topic, member: Owner['member']) {
    const { clock, random } = process;
    const worker = input.consume(
      'copy',
      async (messages, context) => {
        const owner = {
          process,
          partition: messages[0]!.partition,
          signal: context.signal,
          member,
        };
        stage.check(!member.isClosed, () => `${process.name} started a batch after closing`);
        for (const other of handling) {
          if (other.partition !== owner.partition) continue;
          if (!other.process.isResponsive() || !process.isResponsive()) continue;
          const names = `${other.process.name} and ${process.name}`;
          const isStopped = other.signal.aborted || owner.signal.aborted;
          stage.check(isStopped, () => `${names} both own partition ${owner.partition}`);
        }
        totals.batches += 1;
        handling.add(owner);
        await sleep(clock, random() * (random() < 0.2 ? 2 * LEASE_MS : 100));
        handling.delete(owner);
        context.publish(
          output,
          messages.map(({ key, value }) => ({ key, value })),
        );
        context.with((tx: Transaction) => {
          for (const { value } of messages) {
            tx.put(counter(value), Uint8Array.of((tx.get(counter(value))?.[0] ?? 0) + 1));
          }
        });
      },
      GROUP,
    );
    worker.done.catch((error) => stage.check(false, () => `a consumer stopped: ${error}`));
    return worker;
  }

  async function main(process: Process): Promise<void> {
    const { broker, clock, random, insist } = process;
    const input = await insist(() => broker.topic('input', { partitions: PARTITIONS }));
    const rejoin = async (): Promise<void> => {
      for (;;) {
        const own = await process.open();
        const source = await insist(() => own.topic('input', { partitions: PARTITIONS }));
        const output = await insist(() => own.topic('output', { partitions: 2 }));
        const member = { isClosed: false };
        const worker = consume(process, source, output, member);
        await sleep(clock, random() * 5_000);
        if (!stage.isStormy) return;
        const isShutdown = random() < 0.5;
        await (isShutdown ? own : worker).close();
        member.isClosed = true;
        const isIdle = [...handling].every((each) => each.member !== member || each.signal.aborted);
        stage.check(isIdle, () => `${process.name} closed while a batch was running`);
        totals[isShutdown ? 'shutdowns' : 'leaves'] += 1;
        await sleep(clock, random() * 500);
      }
    };
    await Promise.all([produce(process, input), rejoin(), replay?.run(process, GROUP)]);
  }

  try {
    await stage.storm(main, 2_500);
    const { inputs, outputs } = await stage.inspect(async (broker, clock) => {
      // Late appends arrive first.
      await sleep(clock, 2_000);
      const input = await broker.topic('input', { partitions: PARTITIONS });
      const output = await broker.topic('output', { partitions: 2 });
      await drain(input, 'copy', clock);
      await replay?.check(broker, clock);
      return { inputs: await valuesOf(input), outputs: await valuesOf(output) };
    });
    for (const [n, { key, hasId, acknowledgedAtMs }] of published.entries()) {
      const copies = inputs.filter((value) => value === n).length;
      if (copies > (hasId ? 1 : 2)) throw new Error(`message ${n} was stored ${copies} times`);
      const counted = stage.store.get(counter(n))?.[0] ?? 0;
      if (counted !== copies) throw new Error(`message ${n} was counted ${counted} times`);
      if (acknowledgedAtMs === undefined) continue;
      if (copies === 0) throw new Error(`acknowledged message ${n} was lost`);
      const early = inputs.slice(0, inputs.indexOf(n)).find((other) => {
        return published[other]!.key === key && published[other]!.calledAtMs > acknowledgedAtMs;
      });
      if (early !== undefined) throw new Error(`message ${early} overtook ${n} of key ${key}`);
    }
    for (const key of new Set(published.map((entry) => entry.key))) {
      const ofKey = (values: number[]) => values.filter((n) => published[n]!.key === key).join();
      if (ofKey(inputs) !== ofKey(outputs)) {
        throw new Error(`key ${key} has input ${ofKey(inputs)} but output ${ofKey(outputs)}`);
      }
    }
    return { ...stage.counts(), ...totals, ...replay?.totals, messages: inputs.length };
  } finally {
    await world.close();
  }
}

async function valuesOf(topic: Topic): Promise<number[]> {
  const values: number[] = [];
  for (let partition = 0; partition < topic.partitions; partition += 1) {
    for await (const page of topic.read(partition)) {
      for (const { value } of page) values.push(value as number);
    }
  }
  return values;
}

function counter(value: unknown): Uint8Array {
  return new TextEncoder().encode(`count ${value}`);
}
