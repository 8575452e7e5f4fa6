/** A group of `openRaftMember` changes its release and moves to `execute`, under load and by `kill -9`. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import type { Line, Settings } from './raft-process.ts';

interface Message {
  readonly id: string;
  readonly at: number;
  readonly isIdle: true;
  readonly state: { readonly lines: Line[] };
  readonly problem: string;
}

type Program = 'old' | 'new';
type Options = Pick<Settings, 'hasExecute' | 'hasRing' | 'bootstrap'>;

/** Its states have no checksums. */
const FIRST_RELEASE = '0.7.0';
const LAST_WITH_APPLY_ALONE = '0.14.0';
const MEMBERS = ['a', 'b', 'c'];
const WAIT = { timeout: 60_000, interval: 50 };
const PATIENT = { timeout: 300_000 };

/** Three processes, each of which runs `release` as the program `old`, or this checkout as `new`. */
async function createGroup(release: string) {
  const work = mkdtempSync(join(tmpdir(), 'ds-raft-member-'));
  const running = new Map<string, { child: ChildProcess; messages: Message[] }>();
  const kill = async (self: string) => {
    const child = running.get(self)?.child;
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  };
  onTestFinished(async () => {
    await Promise.all(MEMBERS.map(kill));
    rmSync(work, { recursive: true, force: true });
  });

  const source = join(import.meta.dirname, 'raft-process.ts');
  extractRelease(release, join(work, 'release'));
  await bundle(source, join(work, 'release'), join(work, 'old.mjs'));
  await bundle(source, ROOT, join(work, 'new.mjs'));
  const peers = await freeAddresses(MEMBERS);

  const all: Message[] = [];
  const received = (self: string, field: string) =>
    running.get(self)!.messages.filter((message) => field in message);
  const start = async (self: string, program: Program, options: Options) => {
    const settings: Settings = { self, peers, directory: join(work, self), ...options };
    const child = fork(join(work, `${program}.mjs`), [JSON.stringify(settings)], { execArgv: [] });
    const messages: Message[] = [];
    child.on('message', (message: Message) => all.push(message) && messages.push(message));
    running.set(self, { child, messages });
    await vi.waitFor(() => expect(received(self, 'at').length).toBeGreaterThan(40), WAIT);
  };
  const ask = async <Field extends keyof Message>(field: Field) => {
    for (const { child } of running.values()) child.send(field);
    const answers = () => MEMBERS.flatMap((id) => received(id, field));
    await vi.waitFor(() => expect(answers()).toHaveLength(3), WAIT);
    return answers().map((message) => message[field]);
  };

  return {
    async replaceAll(program: Program, options: Options) {
      await Promise.all(MEMBERS.map(kill));
      await Promise.all(MEMBERS.map((self) => start(self, program, options)));
    },
    async roll(program: Program, options: Options) {
      for (const self of MEMBERS) {
        await kill(self);
        await start(self, program, options);
      }
    },
    /** Every member has each acknowledged command once, at the position that its caller was told. */
    async checkLedger(firstWriter: RegExp) {
      await ask('isIdle');
      const states = await ask('state');
      expect(states).toEqual([states[0], states[0], states[0]]);

      const { lines } = states[0]!;
      expect(new Set(lines.map(([id]) => id)).size).toBe(lines.length);
      const acknowledged = all.filter((message) => 'at' in message);
      expect(acknowledged.filter(({ id, at }) => lines[at]?.[0] !== id)).toEqual([]);
      expect([lines[0]![1], lines.at(-1)![1]]).toEqual([
        expect.stringMatching(firstWriter),
        expect.stringMatching(/^execute/),
      ]);
      expect(all.filter(({ problem }) => /diverged|deterministic/.test(problem))).toEqual([]);
    },
  };
}

const isMissing = (release: string) => !hasRelease(release) && process.env.CI !== 'true';

test.skipIf(isMissing(PREVIOUS_RELEASE))(
  `a ring and its group upgrade from ${PREVIOUS_RELEASE}, and roll back`,
  PATIENT,
  async () => {
    const group = await createGroup(PREVIOUS_RELEASE);
    await group.replaceAll('old', { hasRing: true, hasExecute: true, bootstrap: true });
    await group.roll('new', { hasRing: true, hasExecute: true });
    await group.roll('old', { hasRing: true, hasExecute: true });
    await group.roll('new', { hasRing: true, hasExecute: true });
    await group.checkLedger(/^execute/);
  },
);

test.for([LAST_WITH_APPLY_ALONE, FIRST_RELEASE])(
  'the logs of killed members of %s with apply alone are replayed',
  PATIENT,
  async (release, { skip }) => {
    if (isMissing(release)) skip();
    const group = await createGroup(release);
    // The first release has no option `bootstrap`.
    await group.replaceAll('old', release === FIRST_RELEASE ? {} : { bootstrap: true });
    await group.replaceAll('new', { hasExecute: true });
    await group.checkLedger(/^apply$/);
  },
);
