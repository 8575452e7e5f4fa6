/** A cluster is upgraded and rolled back while its members run an event store and a stream job. */
import { type ChildProcess, fork } from 'node:child_process';
import { on, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import type { Command, Report } from './events-and-jobs-member.ts';

const PATIENT = { timeout: 120_000, interval: 100 };
const NAMES = ['a', 'b', 'c'];

test.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `events and a job's results survive a rolling upgrade from ${PREVIOUS_RELEASE}, and a rollback`,
  { timeout: 400_000 },
  async () => {
    const work = mkdtempSync(join(tmpdir(), 'ds-events-and-jobs-'));
    const running = new Map<string, ChildProcess>();
    onTestFinished(() => {
      for (const child of running.values()) child.kill('SIGKILL');
      rmSync(work, { recursive: true, force: true, maxRetries: 5 });
    });
    const program = join(import.meta.dirname, 'events-and-jobs-member.ts');
    extractRelease(PREVIOUS_RELEASE, join(work, 'release'));
    await bundle(program, join(work, 'release'), join(work, 'old.mjs'));
    await bundle(program, ROOT, join(work, 'new.mjs'));
    const members = await freeAddresses(NAMES);
    const key = 'a secret of more than 32 characters';
    const deposits = new Set<string>();
    let runs = 0;

    async function start(self: string, release: string): Promise<void> {
      const run = `run${++runs}`;
      const options = {
        name: 'shop',
        bootstrap: true,
        members,
        key,
        self,
        directory: join(work, self),
      };
      const child = fork(join(work, `${release}.mjs`), [JSON.stringify([run, options])], {
        execArgv: [],
      });
      child.on(
        'message',
        ({ deposited }: { deposited?: string }) => deposited && deposits.add(deposited),
      );
      running.set(self, child);
      await vi.waitFor(
        () => expect(deposits.has(`${run}-9`) || child.exitCode).toBeTruthy(),
        PATIENT,
      );
      expect(child.exitCode).toBeNull();
    }

    async function ask<Answer>(self: string, command: Command): Promise<Answer> {
      const child = running.get(self)!;
      child.send(command);
      for await (const [message] of on(child, 'message', { close: ['exit'] })) {
        if ('answer' in message) return message.answer;
      }
      throw new Error(`${self} has ended before it answered '${command}'`);
    }

    async function deploy(self: string, release: string): Promise<void> {
      running.get(self)!.send('exit');
      expect(await once(running.get(self)!, 'close')).toEqual([0, null]);
      await start(self, release);
    }

    await Promise.all(NAMES.map((self) => start(self, 'old')));
    for (const self of NAMES) await deploy(self, 'new');
    for (const self of NAMES) await deploy(self, 'old');
    await deploy('a', 'new');

    for (const self of NAMES) await ask(self, 'rest');
    await ask('a', 'flush');
    for (const self of NAMES) {
      const { projected, orders, joined, inSessions, problems } = await ask<Report>(self, 'report');
      expect(problems).toEqual([]);
      expect(await ask(self, 'balance')).toBe(deposits.size);
      expect(projected[0]).toBe(deposits.size);
      // The job trims its own streams, which the release's reader of all records may not survive.
      if (self === 'a') expect(projected[1]).toBe(deposits.size);
      expect(joined.toSorted()).toEqual(orders.toSorted());
      // The session of the two orders that closed the others is still open.
      expect(inSessions).toBe(orders.length - 2);
    }

    // A member without a local snapshot loads the trimmed account from the one in the journal.
    expect(await ask('a', 'trim')).toBeGreaterThan(0);
    await deploy('b', 'new');
    await ask('b', 'rest');
    expect(await ask('b', 'balance')).toBe(deposits.size);
  },
);
