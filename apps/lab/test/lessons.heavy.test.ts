/** What a visitor can watch and do: terms, timers, contents, disk faults and requests. */
import { describe, expect, it } from 'vitest';
import { CATALOG, SCENARIO_IDS } from '../src/catalog.ts';
import { formatLink, parseLink } from '../src/link.ts';
import type { Recording } from '../src/recording.ts';
import { runPlan } from '../src/run.ts';

/** Every run here must pass its checks. */
async function run(link: string): Promise<Recording> {
  const recording = await runPlan(parseLink(link).plan);
  expect(recording.checks.filter(({ holds }) => !holds)).toEqual([]);
  return recording;
}

const storyOf = ({ notes }: Recording): string => notes.map(({ text }) => text).join('\n');

const scripted = await run('#scenario=raft');
/** The leader from the first election until the script crashes it at 3 s. */
const leader = scripted.plan.faults[0]!.node;
const followers = CATALOG.raft.nodes.filter((id) => id !== leader);

describe('the Raft lesson', () => {
  it('raises the term by one in each election', () => {
    const terms = Array.from(storyOf(scripted).matchAll(/starts term (\d+)/g), ([, term]) => term);
    expect([...new Set(terms)].slice(0, 3)).toEqual(['1', '2', '3']);
  });

  it.each([
    '',
    ...['fast', 'slow'].map((rate) => followers.map((id) => `0.clock.${id}.${rate},`).join('')),
  ])('campaigns when the timer that it shows runs out (%s)', async (clocks) => {
    const { views } = await run(`#faults=${clocks}3000.crash.${leader}`);
    const errors = Object.values(views).flatMap((changes) =>
      changes.flatMap(({ role, atMs }, index) => {
        const before = changes[index - 1];
        const isCampaign = role === 'pre-candidate' && before?.role === 'follower';
        return isCampaign ? [Math.abs(atMs - before.timer!.dueMs)] : [];
      }),
    );
    expect(errors.length).toBeGreaterThan(1);
    expect(Math.max(...errors)).toBeLessThanOrEqual(1);
    const leading = Object.values(views)
      .flat()
      .filter(({ role }) => role === 'leader');
    expect(leading.filter(({ timer }) => timer !== undefined)).toEqual([]);
  });

  it('names the fields of its messages, and the writes in an append', () => {
    const contents = (text: string) =>
      scripted.messages
        .filter((each) => each.text === text)
        .map(({ fields }) => Object.fromEntries(fields));
    expect(contents('vote?')[0]).toMatchObject({ term: '1', 'last log index': '0' });
    expect(contents('vote')[0]).toMatchObject({ term: '1', granted: 'true' });
    expect(contents('append')).toContainEqual({
      term: '1',
      'previous index': '1',
      'previous term': '1',
      'commit index': '1',
      'entry 2': expect.stringMatching(/^term 1: (put x = 1|a new client session)$/),
    });
    expect(contents('append').flatMap(Object.values)).toContain('term 1: put x = 1');
  });

  it('moves the leadership off a full disk', async () => {
    const story = storyOf(await run(`#faults=2500.disk.${leader}.full`));
    expect(story).toMatch(/is full\n.*leads term 2.*wrote x.*Every fault is repaired/s);
  });

  it('stops a node whose disk fails, and restarts it on a healthy one', async () => {
    const faults = `2500.disk.${leader}.failing,7000.disk.${leader}.healthy`;
    const { views } = await run(`#faults=${faults}`);
    const roleAt = (ms: number) => views[leader]!.findLast(({ atMs }) => atMs <= ms)?.role;
    expect([2_400, 6_900, 9_000].map(roleAt)).toEqual(['leader', 'stopped', 'follower']);
  });

  it('refuses a write without a majority, and takes one with it', async () => {
    const crashes = followers.slice(0, 3).map((id) => `4000.crash.${id}`);
    const story = storyOf(
      await run(`#faults=${crashes}&calls=3000.write.${leader},6000.write.${leader}`),
    );
    const [first, second] = Array.from(
      story.matchAll(/You ask . to write (x = \d+)/g),
      ([, write]) => write,
    );
    expect(story).toContain(`${leader} wrote ${first}\n`);
    expect(story).toContain(`${leader} could not write ${second}\n`);
  });

  it('tells that a crashed node takes no request', async () => {
    const story = storyOf(await run('#faults=2000.crash.a&calls=2000.read.a'));
    expect(story).toContain('a is not running, so the request fails');
  });
});

describe('the lesson on parallel commit', async () => {
  const recording = await run('#scenario=parallel-commit');
  /** What happens between each crash of the teller and its restart. */
  const [first, second] = storyOf(recording).match(/teller crashes.*?teller restarts/gs)!;

  it('commits without the coordinator if both parts are prepared', () => {
    expect(first).toContain('s1 applies its part');
    expect(first).toContain('s2 applies its part');
  });

  it('aborts if one part has not arrived', () => {
    expect(second).toMatch(/s2 never got its part.*s1 discards its part/s);
    expect(second).not.toContain('applies');
  });

  it('shows the participants in a prepare', () => {
    const { fields } = recording.messages.find(({ text }) => text === 'prepare')!;
    expect(Object.fromEntries(fields)).toMatchObject({ participants: 's1, s2' });
  });
});

it('the monitor replaces a leader whose disk fails, by a replica that works', async () => {
  const story = storyOf(await run('#scenario=single-leader&faults=2500.disk.a.failing'));
  expect(story).toMatch(/promotes [bc]\n.*leads epoch 2.*wrote x.*Every fault is repaired/s);
  expect(story).not.toContain('promotes a');
});

describe.each(SCENARIO_IDS.filter((id) => id !== 'planted-bug' && CATALOG[id].client))(
  '%s',
  (scenario) => {
    it('takes requests beside its script, which change only what follows, and replay from a link', async () => {
      const { nodes, buttons } = CATALOG[scenario].client!;
      const calls = Object.keys(buttons).map(
        (name, index) => `${2_300 + 700 * index}.${name}.${nodes[0]}`,
      );
      const plain = await run(`#scenario=${scenario}`);
      const asked = await run(`#scenario=${scenario}&calls=${calls}`);
      const before = ({ messages }: Recording) => messages.filter(({ dueMs }) => dueMs <= 2_300);
      expect(before(asked)).toEqual(before(plain));
      expect(asked.messages).not.toEqual(plain.messages);
      expect(asked.messages.filter(({ fields }) => fields.length === 0)).toEqual([]);
      const replayed = await runPlan(parseLink(formatLink(asked)).plan, { isRecorded: false });
      expect(replayed.traceHash).toBe(asked.traceHash);
    });
  },
);
