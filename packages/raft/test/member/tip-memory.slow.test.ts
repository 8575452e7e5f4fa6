import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { ObjectTip } from '../../src/member/state/tip.ts';
import { resolveMoves } from '../../src/state-machine/draft/moves.ts';
import { applyPatches } from '../../src/state-machine/object-state.ts';
import { decodePatches } from '../../src/state-machine/state-json.ts';
import { bytes } from './machine.ts';

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

const PAYLOAD_BYTES = 600_000;

type Job = { body?: string | undefined; part?: { body?: string }; list?: unknown[] };
type Queue = { job?: Job; other?: Job; nested?: { jobs: Job[] }; jobs: Job[] };
type Command = (queue: Queue) => unknown;

/** The commands that add a job. With none, the leader has inherited it. */
const ADDITIONS: Record<string, (job: Job) => Command[]> = {
  inherited: () => [],
  assigned: (job) => [(queue) => (queue.job = job)],
  nested: (job) => [(queue) => (queue.nested = { jobs: [job] })],
  pushed: (job) => [(queue) => queue.jobs.push(job)],
  'filled in': (job) => [(queue) => (queue.job = {}), (queue) => Object.assign(queue.job!, job)],
  moved: (job) => [
    (queue) => (queue.other = job),
    (queue) => [(queue.job = queue.other!), delete queue.other],
  ],
  'at the head of a long queue': (job) => [
    (queue) => (queue.jobs = [{}, job, ...Array(1_100).fill(0)]),
    (queue) => queue.jobs.shift(),
  ],
};

/** A job with a payload, and the change that drops the payload. */
const REMOVALS: [create: (body: string) => Job, remove: (job: Job) => unknown][] = [
  [(body) => ({ body }), (job) => delete job.body],
  [(body) => ({ body }), (job) => (job.body = 'sent')],
  [(body) => ({ body }), (job) => (job.body = undefined)],
  [(body) => ({ part: { body } }), (job) => delete job.part!.body],
  [(body) => ({ part: { body } }), (job) => (job.part = {})],
  [(body) => ({ list: [body] }), (job) => job.list!.shift()],
  [(body) => ({ list: [body] }), (job) => (job.list![0] = 0)],
  [(body) => ({ list: [body] }), (job) => (job.list!.length = 0)],
];

function usedBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

/** Returns a leader's state after the payload has been added and removed. */
function addAndRemove(
  add: (job: Job) => Command[],
  [create, remove]: (typeof REMOVALS)[number],
  size: number,
) {
  const job = create(Buffer.alloc(size, 'x').toString());
  const commands = add(job);
  const committed: Queue = { jobs: commands.length > 0 ? [] : [job] };
  commands.push((queue) => remove(queue.job ?? (queue.nested ?? queue).jobs[0]!));

  const tip = new ObjectTip(committed, (queue) => bytes(void commands.shift()!(queue as Queue)));
  while (commands.length > 0) {
    const evaluated = tip.run({} as never);
    tip.keep(evaluated);
    applyPatches(committed, decodePatches(resolveMoves(committed, evaluated.changes[0]!)));
    tip.landed();
  }
  return tip;
}

it.each(Object.entries(ADDITIONS))(
  'a leader frees what is removed from a value that was %s',
  (_, add) => {
    const tips = REMOVALS.map((removal) => addAndRemove(add, removal, PAYLOAD_BYTES));
    // The engine keeps the last string that it has matched or parsed.
    addAndRemove(add, REMOVALS[0]!, 100);

    const withTips = usedBytes();
    tips.length = 0;
    expect(withTips - usedBytes()).toBeLessThan(0.9 * PAYLOAD_BYTES);
  },
);
