/** A group of 0.10.0 takes the option `ring` in a rolling deploy, and drops it again. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type NodeEnvironment, World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './released-ring.ts';

const RELEASE = '0.10.0';
const founders = ['a', 'b', 'c'];

async function load(): Promise<typeof current> {
  const directory = mkdtempSync(join(tmpdir(), 'ds-released-ring-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const [checkout, file] = [join(directory, RELEASE), join(directory, 'ring.mjs')];
  extractRelease(RELEASE, checkout);
  await bundle(fileURLToPath(new URL('released-ring.ts', import.meta.url)), checkout, file);
  return import(pathToFileURL(file).href);
}

it.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
  'a group takes the option, replaces a node, drops the option and is rolled back',
  async () => {
    const released = await load();
    const problems: string[] = [];
    const onProblem = (problem: string): void => void problems.push(problem);
    const program =
      (release: typeof current, { followsRing = false } = {}) =>
      async ({ self, transport, fileSystem, clock, random }: NodeEnvironment) => {
        const members = founders.includes(self) ? founders : [];
        const common = {
          transport,
          fileSystem,
          clock,
          random,
          onProblem,
          members,
          segmentBytes: 2 ** 16,
        };
        const ring = await release.openRing({ ...common, directory: 'ring' });
        const group = await release.openRaftMember({
          ...common,
          ...(followsRing && { ring }),
          directory: 'group',
          initial: { count: 0 },
          execute: (state, by: number) => (state.count += by),
        });
        return { ring, group };
      };
    type Program = ReturnType<typeof program>;

    const world = new World({ seed: 1 });
    onTestFinished(() => world.close());
    const on = (id: string) => world.node<Awaited<ReturnType<Program>>>(id).handle;
    const voters = () => on('b').group.status().configuration.voters.toSorted().join('');
    const counts: number[] = [];
    const deploy = async (ids: string, next: Program): Promise<void> => {
      for (const id of ids) {
        world.crash(id);
        world.restart(id, next);
        await world.runFor(500);
        void on(id)
          .group.propose(1)
          .then((count) => counts.push(count));
        await world.runFor(4_000);
      }
    };

    const following = program(current, { followsRing: true });
    for (const id of founders) world.addNode(id, program(released));
    await world.runFor(4_000);
    await deploy('ab', following);
    await world.runFor(12_000);
    expect(on('a').group.status().problem).toMatch(/'c' leads it.*before 0\.11\.0/);

    world.addNode('d', following);
    await deploy('c', following);
    void on('a')
      .ring.remove('a')
      .then(() => world.crash('a'));
    await world.runFor(10_000);
    expect([world.node('a').state, voters()]).toEqual(['crashed', 'bcd']);

    await deploy('bcd', program(current));
    await deploy('bcd', program(released));
    expect([counts, voters()]).toEqual([[1, 2, 3, 4, 5, 6, 7, 8, 9], 'bcd']);
    expect(problems.filter((problem) => !problem.includes('cannot follow the ring'))).toEqual([]);
  },
);
