/** Upgrades three members with a sharded Raft store and rolls them back, while they and clients run transactions. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, type TestContext, test, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import type { Command, Outcome, Report, Transfer } from './bank.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

/** The last release whose Raft stores were layered. */
const LAYERED = '0.4.0';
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

  constructor(program: string, run: string, options: object, hasShop: boolean) {
    this.child = fork(program, [JSON.stringify([run, options, hasShop])], { execArgv: [] });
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

/** Processes of `releases` and of this checkout, which is called 'new'. */
async function openBank(context: TestContext, releases: readonly string[], hasShop: boolean) {
  for (const release of releases.filter((each) => !hasRelease(each))) {
    const reason = `release ${release} is not in this clone: run git fetch --unshallow`;
    if (process.env.CI === 'true') throw new Error(reason);
    context.skip(reason);
  }
  const work = mkdtempSync(join(tmpdir(), 'ds-upgrade-'));
  onTestFinished(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
  const program = join(import.meta.dirname, 'bank.ts');
  for (const release of releases) {
    extractRelease(release, join(work, release));
    await bundle(program, join(work, release), join(work, `${release}.mjs`));
  }
  await bundle(program, ROOT, join(work, 'new.mjs'));
  const members = await freeAddresses(NAMES);
  const all: Teller[] = [];
  const running = new Map<string, Teller>();

  /** Any other name than a member's starts a client. */
  function start(self: string, version: string): Promise<unknown> {
    const member = NAMES.includes(self) && {
      name: 'bank',
      self,
      key: KEY,
      directory: join(work, self),
      // The release with layered stores has no such option.
      ...(version !== LAYERED && { bootstrap: !existsSync(join(work, self)) }),
    };
    const options = { members, token: TOKEN, ...member };
    const file = join(work, `${version}.mjs`);
    const teller = new Teller(file, `${self}-${all.length}`, options, hasShop);
    all.push(teller);
    running.set(self, teller);
    return teller.ready;
  }

  async function stop(self: string): Promise<void> {
    const teller = running.get(self)!;
    await teller.ask({ type: 'stop' });
    teller.child.kill(self === 'b' ? 'SIGKILL' : 'SIGTERM');
    await once(teller.child, 'close');
    running.delete(self);
  }

  async function progress(): Promise<void> {
    const goals = [...running].map(([self, each]) => ({ self, each, commits: each.commits }));
    await vi.waitFor(() => {
      for (const { self, each, commits } of goals) {
        expect(each.commits - commits, self).toBeGreaterThanOrEqual(TRANSFERS_PER_STAGE);
      }
    }, PATIENT);
  }

  async function alter(changes: object): Promise<void> {
    const ask = () => running.get('a')!.ask({ type: 'alter', changes });
    await vi.waitFor(async () => expect(await ask()).toBe('altered'), PATIENT);
    await progress();
  }

  /** Every process must read exactly the committed transfers, and the balances that they give. */
  async function audit(): Promise<void> {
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
  }

  return { start, stop, progress, alter, audit };
}

test(`Raft stores lose no transfer in a rolling upgrade from ${PREVIOUS_RELEASE} and its rollback`, async (context) => {
  const bank = await openBank(context, [PREVIOUS_RELEASE], true);
  await Promise.all([...NAMES, 'client'].map((self) => bank.start(self, PREVIOUS_RELEASE)));
  await bank.start('new-client', 'new');
  await bank.progress();
  for (const [version, shards] of [
    ['new', 2],
    [PREVIOUS_RELEASE, 3],
  ] as const) {
    for (const self of NAMES) {
      await bank.stop(self);
      await bank.progress();
      await bank.start(self, version);
      await bank.progress();
      // A member of one release plans the change, and those of the other must carry it out.
      if (self === 'a') await bank.alter({ shards });
    }
  }
  await bank.audit();
});

test(`a layered store of ${LAYERED} loses no transfer when all members skip to this release and convert it`, async (context) => {
  const bank = await openBank(context, [LAYERED], false);
  await Promise.all(NAMES.map((self) => bank.start(self, LAYERED)));
  await bank.progress();
  await Promise.all(NAMES.map(bank.stop));
  await Promise.all([...NAMES, 'client'].map((self) => bank.start(self, 'new')));
  await bank.progress();
  // The client keeps the handle that it opened before the conversion.
  await bank.alter({ shards: 2 });
  await bank.audit();
});
