/**
 * A group that is reset while retention trims its topic. It writes the position of every message
 * that it commits to the topic `audit`, which the oracle reads.
 */
import { type Clock, sleep } from '@ds/clock';
import type { Broker, ConsumeOptions, Topic } from '../../src/index.ts';
import type { Process, Stage } from './stage.ts';

const REPLAYED = { partitions: 2 };

export class Replay {
  readonly totals = { resets: 0, removed: 0 };
  readonly #stage: Stage;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  async run(
    { broker, clock, random, attempt, insist }: Process,
    options: ConsumeOptions,
  ): Promise<void> {
    const stage = this.#stage;
    const topic = await insist(() => broker.topic('replayed', REPLAYED));
    const audit = await insist(() => broker.topic('audit', REPLAYED));
    const consumer = topic.consume(
      'replay',
      async (messages, { publish }) => {
        await sleep(clock, random() * 100);
        publish(
          audit,
          messages.map(({ partition, offset }) => ({ partition, value: offset })),
        );
      },
      // Retention may remove the messages that a concurrent reset returns to.
      { ...options, batchSize: 2, whenRemoved: 'skip' },
    );
    consumer.done.catch((error) => stage.check(false, () => `a consumer stopped: ${error}`));
    while (stage.isStormy) {
      await attempt(() => topic.publish([{ value: 0 }, { value: 0 }, { value: 0 }]));
      if (random() < 0.3) {
        this.totals.resets += 1;
        await attempt(() => topic.resetGroup('replay', 'earliest'));
      } else {
        const removed = await attempt(() => topic.retain({ consumed: true }));
        this.totals.removed += removed ?? 0;
      }
      await sleep(clock, random() * 700);
    }
  }

  async check(broker: Broker, clock: Clock): Promise<void> {
    const topic = await broker.topic('replayed', REPLAYED);
    const audit = await broker.topic<number>('audit', REPLAYED);
    await drain(topic, 'replay', clock);
    const before = await audit.offsets();
    await topic.resetGroup('replay', 'earliest');
    await drain(topic, 'replay', clock);
    for (const { partition, first, last } of await topic.offsets()) {
      const offsets: number[] = [];
      for await (const page of audit.read(partition)) offsets.push(...page.map((m) => m.value));
      const replayed = offsets.splice(before[partition]!.last);
      const history = `partition ${partition} committed ${offsets}`;
      if (new Set(offsets).size !== last) throw new Error(`${history} of ${last} messages`);
      const rewinds = offsets.filter((offset, at) => at > 0 && offset <= offsets[at - 1]!).length;
      // A duplicated append conflicts with itself, so one call can reset the group again.
      if (rewinds > 3 * this.totals.resets) throw new Error(`${history} without enough resets`);
      if (replayed.length !== last - first + 1 || replayed.some((n, at) => n !== first + at)) {
        throw new Error(`a reset replayed ${replayed} instead of ${first} to ${last}`);
      }
    }
  }
}

export async function drain(topic: Topic, group: string, clock: Clock): Promise<void> {
  const lag = async () => (await topic.groups()).find(({ name }) => name === group)?.lag;
  for (let round = 0; (await lag()) !== 0; round += 1) {
    if (round === 60) throw new Error(`group ${group} is stuck with a lag of ${await lag()}`);
    await sleep(clock, 500);
  }
}
