import { seededRandom } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { findBug } from '../src/bug-search.ts';
import { CATALOG, SCENARIO_IDS, type ScenarioId } from '../src/catalog.ts';
import { type DrawnKind, randomFaults } from '../src/faults.ts';
import { formatLink, type Plan, parseLink } from '../src/link.ts';
import type { Check, Recording } from '../src/recording.ts';
import { runPlan } from '../src/run.ts';

const SEEDS = Math.ceil(5 * Number(process.env.DS_SEEDS));
const FIRST_SEED = Number(process.env.DS_FIRST_SEED);

/** What each script is there to show: lines of its narration, and labels of its messages. */
const LESSONS: Readonly<Partial<Record<ScenarioId, readonly RegExp[]>>> = {
  raft: [/leads term (?!1$)/, /^vote$/, /^append$/],
  paxos: [/e wanted tacos, but must adopt sushi/, /^rejected$/, /^promise, voted/],
  'single-leader': [/promotes [bc]/, /a follows [bc] in epoch/, /^fence$/, /^append$/],
  leaderless: [/hinted handoff/, /read repair/, /^store$/],
  gossip: [/^ping . for me$/, /declares e dead/, /e is alive after all/],
  'shard-move': [/s1 freezes/, /s2 now serves/, /^copy keys$/, /^rejected$/, /^update map$/],
  'two-phase-commit': [/is rolled back/, /^prepare$/, /^commit$/, /^delete record$/],
  'parallel-commit': [/No record says so/, /^prepare$/, /^prepared\?$/, /^apply$/, /^aborted$/],
  saga: [/recognizes a retry/, /Order 2 is compensated/, /^refund 2$/],
  crdt: [/carol adds/, /deletes/, /^edits$/],
  'vector-clocks': [/concurrent with/, /arrived before it was sent/],
};

const failures = ({ checks }: Recording): Check[] => checks.filter(({ holds }) => !holds);
const throughLink = (plan: Plan): Plan => parseLink(formatLink({ plan })).plan;

describe.each(SCENARIO_IDS.filter((id) => id !== 'planted-bug'))('%s', (scenario) => {
  it('shows its lesson, and its link replays the scripted run', async () => {
    const run = await runPlan({ scenario, seed: 1 });
    expect(failures(run)).toEqual([]);
    const texts = [...run.notes, ...run.messages].map(({ text }) => text);
    const unseen = LESSONS[scenario]!.filter((lesson) => !texts.some((text) => lesson.test(text)));
    expect(unseen).toEqual([]);
    const contents = run.messages.flatMap(({ fields }) => fields.flat());
    expect(
      contents.filter((text) => /\\x|[\p{Cc}\ufffd]/u.test(text)),
      'raw bytes',
    ).toEqual([]);
    const replayed = await runPlan(throughLink(run.plan), { isRecorded: false });
    expect(replayed.traceHash).toBe(run.traceHash);
  });

  async function expectToPass(seeds: number, kinds?: readonly DrawnKind[]): Promise<void> {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + seeds; seed += 1) {
      const faults = randomFaults(CATALOG[scenario], seededRandom(seed, scenario), 6, kinds);
      const plan = { scenario, seed, faults };
      const run = await runPlan(plan, { isRecorded: false });
      expect(failures(run), formatLink({ plan })).toEqual([]);
    }
  }

  it('passes its checks under random faults', () => expectToPass(SEEDS));

  if (CATALOG[scenario].diskFaults.length > 0) {
    it('passes its checks under disk faults', () =>
      expectToPass(Math.ceil(SEEDS / 3), ['disk', 'disk', 'crash', 'isolate']));
  }
});

it('a new fault changes only what follows it', async () => {
  const calm = await runPlan({ scenario: 'raft', seed: 2, faults: [] });
  const faults = [{ atMs: 4_000, kind: 'isolate', node: 'b' }] as const;
  const broken = await runPlan({ scenario: 'raft', seed: 2, faults });
  const before = ({ messages }: Recording) => messages.filter(({ dueMs }) => dueMs <= 4_000);
  expect(before(calm).length).toBeGreaterThan(50);
  expect(before(broken)).toEqual(before(calm));
  expect(broken.traceHash).not.toBe(calm.traceHash);
});

it('the planted bug is found and shrunk to a run that needs the bug and each fault', async () => {
  const { original, shrunk } = await findBug(1, () => {});
  expect(shrunk.faults!.length).toBeLessThan(original.faults!.length);
  expect(shrunk.requests!.length).toBeLessThan(original.requests!.length / 4);
  expect(failures(await runPlan(throughLink(shrunk)))).toMatchObject([
    { property: 'Linearizability', detail: expect.stringMatching(/already acknowledged/) },
  ]);
  const harmless = [
    { ...original, isBugRemoved: true },
    { ...shrunk, isBugRemoved: true },
    ...shrunk.faults!.map((_, index) => ({
      ...shrunk,
      faults: shrunk.faults!.toSpliced(index, 1),
    })),
  ];
  for (const plan of harmless) expect(failures(await runPlan(throughLink(plan)))).toEqual([]);
});
