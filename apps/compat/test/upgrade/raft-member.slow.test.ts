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
import type { Line } from './raft-process.ts';

interface Message {
  readonly id: string;
  readonly at: number;
  readonly isIdle: true;
  readonly state: { readonly lines: Line[] };
  readonly problem: string;
  readonly refusal: string;
}

const RELEASE = PREVIOUS_RELEASE;
/** It has neither checksums nor `execute`. */
const FIRST_RELEASE = '0.7.0';
const MEMBERS = ['a', 'b', 'c'];
const WAIT = { timeout: 60_000, interval: 50 };

test.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
  `a group of ${RELEASE} upgrades and returns, under apply and under execute, and loses no command`,
  { timeout: 300_000 },
  async () => {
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
    extractRelease(RELEASE, join(work, 'release'));
    await bundle(source, join(work, 'release'), join(work, 'old.mjs'));
    extractRelease(FIRST_RELEASE, join(work, 'first'));
    await bundle(source, join(work, 'first'), join(work, 'first.mjs'));
    await bundle(source, ROOT, join(work, 'new.mjs'));
    const peers = await freeAddresses(MEMBERS);

    const all: Message[] = [];
    const start = (self: string, program: string, forms: string[]) => {
      const settings = JSON.stringify({ self, peers, directory: join(work, self), forms });
      const child = fork(join(work, `${program}.mjs`), [settings], { execArgv: [] });
      const messages: Message[] = [];
      child.on('message', (message: Message) => all.push(message) && messages.push(message));
      running.set(self, { child, messages });
    };
    const received = (self: string, field: string) =>
      running.get(self)!.messages.filter((message) => field in message);
    const busy = (self: string) =>
      vi.waitFor(() => expect(received(self, 'at').length).toBeGreaterThan(40), WAIT);
    const roll = async (program: string, forms: string[], ids = MEMBERS) => {
      for (const self of ids) {
        await kill(self);
        start(self, program, forms);
        await busy(self);
      }
    };
    const ask = async <Field extends keyof Message>(field: Field) => {
      for (const { child } of running.values()) child.send(field);
      await vi.waitFor(
        () => expect(MEMBERS.flatMap((id) => received(id, field))).toHaveLength(3),
        WAIT,
      );
      return MEMBERS.map((id) => received(id, field)[0]![field]);
    };

    // Releases that are not adjacent must not run together.
    for (const program of ['first', 'new']) {
      await Promise.all(MEMBERS.map(kill));
      for (const self of MEMBERS) start(self, program, ['apply']);
      await Promise.all(MEMBERS.map(busy));
    }
    await roll('old', ['apply']);
    await roll('new', ['apply', 'execute']);
    await roll('old', ['apply', 'execute']);
    await roll('new', ['apply', 'execute'], ['a']);
    await ask('isIdle');
    const states = await ask('state');

    expect(states).toEqual([states[0], states[0], states[0]]);
    const { lines } = states[0]!;
    expect(new Set(lines.map(([id]) => id)).size).toBe(lines.length);
    for (const { id, at } of all.filter((message) => 'at' in message))
      expect(lines[at]![0]).toBe(id);
    expect([lines[0]![1], lines.at(-1)![1]]).toEqual(['apply', expect.stringContaining('execute')]);
    expect(all.filter(({ problem }) => /diverged|deterministic/.test(problem))).toEqual([]);

    await kill('a');
    start('a', 'first', ['apply']);
    await vi.waitFor(
      () => expect(received('a', 'refusal')).toEqual([{ refusal: 'RAFT_FORMAT' }]),
      WAIT,
    );
  },
);
