/** Upgrades three members one at a time and converts their sharded store, while all run transactions. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import type { Command, Outcome, Report, Transfer } from './bank.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

/** The last release whose Raft stores were layered. */
const RELEASE = '0.4.0';
const NAMES = ['a', 'b', 'c'];
const KEY = 'a secret of more than 32 characters';
const TOKEN = 'a token of more than 32 characters';
/** The transfers that every process commits at each stage. */
const TRANSFERS_PER_STAGE = Number(process.env.DS_TRANSFERS ?? 3);
const PATIENT = { timeout: 180_000, interval: 100 };

class Teller {
  readonly child: ChildProcess;
  readonly outcomes = new Map<string, Outcome>();
  readonly ready: Promise<unknown>;

  constructor(program: string, run: string, options: object) {
    this.child = fork(program, [JSON.stringify([run, options])], { execArgv: [] });
    onTestFinished(() => void this.child.kill('SIGKILL'));
    this.child.on('message', (report: Report) => {
      if (report.type === 'transfer') this.outcomes.set(report.id, report.outcome);
      else this.child.emit('answer', report.answer);
    });
    this.child.on('exit', (code) => {
      if (code) this.child.emit('error', new Error(`${run} exited with code ${code}`));
    });
    this.ready = once(this.child, 'answer');
  }

  get commits(): number {
    return [...this.outcomes.values()].filter((outcome) => outcome === 'committed').length;
  }

  async ask(command: Command): Promise<unknown> {
    this.child.send(command);
    return (await once(this.child, 'answer'))[0];
  }
}

const TITLE = `a sharded store of ${RELEASE} loses no transfer while it is upgraded and converted`;

test(TITLE, { timeout: 600_000 }, async (context) => {
  if (!hasRelease(RELEASE)) {
    const reason = `release ${RELEASE} is not in this clone: run git fetch --unshallow`;
    if (process.env.CI === 'true') throw new Error(reason);
    context.skip(reason);
  }
  const work = mkdtempSync(join(tmpdir(), 'ds-upgrade-'));
  onTestFinished(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
  const program = join(import.meta.dirname, 'bank.ts');
  extractRelease(RELEASE, join(work, 'release'));
  await bundle(program, join(work, 'release'), join(work, 'old.mjs'));
  await bundle(program, ROOT, join(work, 'new.mjs'));
  const members = await freeAddresses(NAMES);

  const all: Teller[] = [];
  const running = new Map<string, Teller>();
  function start(self: string, version: 'old' | 'new'): Promise<unknown> {
    const member = NAMES.includes(self) && {
      name: 'bank',
      self,
      key: KEY,
      directory: join(work, self),
    };
    const options = { members, token: TOKEN, ...member };
    const teller = new Teller(join(work, `${version}.mjs`), `${self}-${version}`, options);
    all.push(teller);
    running.set(self, teller);
    return teller.ready;
  }
  async function progress(): Promise<void> {
    const goals = [...running].map(([self, each]) => ({ self, each, commits: each.commits }));
    await vi.waitFor(() => {
      for (const { self, each, commits } of goals) {
        expect(each.commits - commits, self).toBeGreaterThanOrEqual(TRANSFERS_PER_STAGE);
      }
    }, PATIENT);
  }
  const alter = (changes: object) => running.get('a')!.ask({ type: 'alter', changes });

  await Promise.all([...NAMES, 'client'].map((self) => start(self, 'old')));
  await progress();
  for (const self of NAMES) {
    if (self === 'c') expect(await alter({ convert: true })).toContain('c must first run release');
    const teller = running.get(self)!;
    await teller.ask({ type: 'stop' });
    teller.child.kill(self === 'b' ? 'SIGKILL' : 'SIGTERM');
    await once(teller.child, 'close');
    running.delete(self);
    await progress();
    await start(self, 'new');
    await progress();
  }
  // The client of the release keeps the handle that it opened at the start.
  await vi.waitFor(async () => expect(await alter({ shards: 2 })).toBe('altered'), PATIENT);
  await progress();

  const tellers = [...running.values()];
  await Promise.all(tellers.map((teller) => teller.ask({ type: 'stop' })));
  const views = await Promise.all(tellers.map((teller) => teller.ask({ type: 'read' })));
  const stored = views[0] as Record<string, unknown>;
  expect(views).toEqual(tellers.map(() => stored));
  const outcomes = all.flatMap((teller) => [...teller.outcomes]);
  const balances: Record<string, number> = {};
  const expected: Record<string, unknown> = {};
  for (const [id, outcome] of outcomes) {
    const receipt = stored[`receipt/${id}`] as Transfer | undefined;
    if (outcome !== 'uncertain') expect(receipt !== undefined, id).toBe(outcome === 'committed');
    if (receipt === undefined) continue;
    expected[`receipt/${id}`] = receipt;
    balances[receipt.from] = (balances[receipt.from] ?? 0) - 1;
    balances[receipt.to] = (balances[receipt.to] ?? 0) + 1;
  }
  expect(stored).toEqual({ ...expected, ...balances });
});
