/**
 * An operator follows UPGRADING.md and Raft's runbook with a ticket shop of three nodes and a web process,
 * while customers keep buying. The folder `shop` has the three versions of its program.
 */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { PREVIOUS_RELEASE } from '../../api/releases.ts';
import { hasRelease } from '../bundle.ts';
import { Customers, type Visit } from './customers.ts';
import { Provider } from './provider.ts';
import { type Audit, CALLS_PER_SECOND, type Hold, VISITOR_LIMIT } from './shop/rules.ts';
import { type Program, Site } from './site.ts';

type Status = { members: string[]; leader: string };

const idsOf = (all: readonly { id: string }[]): string[] => all.map(({ id }) => id).sort();
const sorted = (holds: readonly Hold[]): Hold[] =>
  holds.toSorted((a, b) => Number(a.id) - Number(b.id));
const isPaid = ({ outcome }: Visit): boolean => outcome === 'paid';

/** On each node, every index equals a scan, no seat has two holds, and nothing acknowledged is missing. */
async function audit(site: Site, acknowledged: readonly Visit[]): Promise<Hold[]> {
  const [held, paid] = [idsOf(acknowledged), idsOf(acknowledged.filter(isPaid))];
  let holds: Hold[] = [];
  for (const node of site.nodes) {
    const { scan, indexes } = await site.call<Audit>(node, 'audit');
    holds = sorted(scan);
    for (const [field, found] of indexes) {
      const expected = holds.filter((hold) => (hold[field] ?? null) !== null);
      expect(sorted(found), `the index on ${field} of ${node}`).toEqual(expected);
    }
    const seats = holds.flatMap(({ seat }) => seat ?? []);
    expect(seats).toEqual([...new Set(seats)]);

    const states = new Map(holds.map(({ id, state }) => [id, state]));
    expect(held.filter((id) => !states.has(id))).toEqual([]);
    expect(paid.filter((id) => states.get(id) !== 'sold')).toEqual([]);
  }
  return holds;
}

/** Waits until no seat is stranded. Exactly the good cards must then have their seats, each its own. */
async function settle(site: Site, ledger: readonly Visit[]): Promise<string[]> {
  await site.until(async () => {
    const { scan } = await site.call<Audit>(site.nodes[0]!, 'audit');
    return scan.every(({ state }) => state === 'sold' || state === 'released');
  });
  const holds = await audit(site, ledger);
  const sold = idsOf(holds.filter(({ state }) => state === 'sold'));
  const sales = ledger.filter(isPaid);
  expect(idsOf(holds)).toEqual(idsOf(ledger));
  expect(sold).toEqual(idsOf(sales));
  expect(sold).toEqual(idsOf(ledger.filter(({ card }) => card === 'good')));
  expect(new Set(sales.map(({ seat }) => seat)).size).toBe(sales.length);
  return sold;
}

/** Each visitor calls until it is denied. Resolves with the number of allowed calls. */
async function exhaustLimits(site: Site, process: string, prefix: string): Promise<number[]> {
  const visitors = Array.from({ length: 9 }, async (_, n) => {
    for (let allowed = 0; ;) {
      try {
        if (!(await site.call(process, 'visit', `${prefix} ${n}`))) return allowed;
        allowed += 1;
      } catch (error) {
        // The manual allows this during an election, and on a starved machine.
        if (!`${error}`.includes('RATELIMIT_UNAVAILABLE')) throw error;
        await sleep(100);
      }
    }
  });
  return Promise.all(visitors);
}

test.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `a ticket shop of ${PREVIOUS_RELEASE} keeps its promises through deploys, a kill, a new node and a restore`,
  { timeout: 1_800_000 },
  async ({ annotate }) => {
    await using provider = new Provider();
    await using site = new Site(await provider.listen());
    await site.install();
    const customers = new Customers(site, provider);
    const { ledger } = customers;

    /** Runs one step of the operator, lets customers use its result, and audits the nodes. */
    async function operate(title: string, work: () => Promise<unknown>): Promise<void> {
      await site.step(title, work());
      await site.step(`checkouts after: ${title}`, customers.served(10));
      await site.step(`the audit after: ${title}`, audit(site, ledger));
    }
    async function deploy(program: Program): Promise<void> {
      for (const node of site.nodes) {
        await site.stop(node);
        await site.start(node, program);
        await customers.served(5);
      }
      await site.replaceWeb(program);
    }
    async function expectMembers(): Promise<void> {
      for (const node of site.nodes) {
        const members = async () => (await site.call<Status>(node, 'status')).members;
        await site.until(async () => `${await members()}` === `${site.nodes}`);
      }
    }
    /** A process that has just started has cached no denial, so it asks the keys' owners. */
    async function expectLimitsKept(process: string): Promise<void> {
      expect(Math.max(...(await exhaustLimits(site, process, 'visitor')))).toBe(0);
    }

    let hasCronJob = true;
    let cronJob: Promise<void> | undefined;
    await operate('found the shop', async () => {
      await Promise.all(site.nodes.map((node) => site.start(node, 'previous', true)));
      await site.replaceWeb('previous');
      cronJob = (async () => {
        for (; hasCronJob; await sleep(500)) await site.call(site.web, 'propose', ['expire']);
      })().catch(site.fail);
      customers.arrive();
    });

    await operate('upgrade the packages', () => deploy('version-1'));
    await operate('roll back', () => deploy('previous'));
    await operate('upgrade again, with a table and tenants', () => deploy('version-2'));

    await operate('move the keys into the table', async () => {
      const allowed = await exhaustLimits(site, site.web, 'visitor');
      expect(Math.max(...allowed)).toBe(VISITOR_LIMIT);
      while ((await site.call(site.web, 'propose', ['moveHolds'])) !== 0);
      hasCronJob = false;
      await cronJob;
    });

    const overtaken = await site.step('rush the premiere', customers.rushPremiere());
    expect(overtaken).toBeGreaterThan(0);

    await operate('change indexes, commands and the saga', async () => {
      await deploy('version-3');
      await expectLimitsKept(site.web);
    });

    await operate('kill the leader', async () => {
      const { leader } = await site.call<Status>('a', 'status');
      await site.stop(leader, 'SIGKILL');
      await site.start(leader, 'version-3');
      await expectLimitsKept(leader);
    });

    await operate('replace b by d', async () => {
      site.nodes = ['a', 'b', 'c', 'd'];
      await site.start('d', 'version-3');
      await expectMembers();
      await site.call('d', 'retire', 'b');
      await site.stop('b');
      site.nodes = ['a', 'c', 'd'];
      await expectMembers();
      await expectLimitsKept('d');
    });

    const backedUp = structuredClone(ledger);
    await operate('take a backup', async () => {
      await site.dsRaft('backup nightly.backup --connect connect.mjs');
      expect(await site.dsRaft('verify nightly.backup')).toMatch(/'shop'.*'sagas'/);
    });

    await site.step('end the checkouts', customers.leave());
    const sold = await site.step('settle the holds', settle(site, ledger));
    expect([...provider.charged].sort()).toEqual(sold);
    expect(customers.refusals).toBeGreaterThan(0);

    const visits = ledger.splice(0);
    await operate('restore the backup', async () => {
      await Promise.all([site.web, ...site.nodes].map((process) => site.stop(process)));
      renameSync(join(site.directory, 'data'), join(site.directory, 'before-restore'));
      site.founders = site.nodes;
      const groups = '--group shop=data/a/shop --group sagas=data/a/sagas';
      await site.dsRaft(`restore nightly.backup ${groups} --self a --members a,c,d`);
      await Promise.all(site.nodes.map((node) => site.start(node, 'version-3', 'ring')));
      await expectMembers();
      await site.replaceWeb('version-3');

      // The later holds are lost. Customers who had no outcome before the backup ask again.
      const restored = new Set(idsOf(await audit(site, backedUp)));
      const ended = new Set(idsOf(backedUp.filter(({ outcome }) => outcome)));
      ledger.push(...visits.filter(({ id }) => restored.has(id)));
      const open = ledger.filter(({ id, card }) => card && !ended.has(id));
      expect(open.length).toBeGreaterThan(0);
      await Promise.all(open.map((visit) => customers.pay(visit)));
      customers.arrive();
    });

    await site.step('end the checkouts', customers.leave());
    const soldAtLast = await site.step('settle the restored holds', settle(site, ledger));
    expect(soldAtLast.filter((id) => !provider.charged.has(id))).toEqual([]);

    const peaks = {
      concert: provider.peakRate('concert'),
      premiere: provider.peakRate('premiere'),
    };
    expect(peaks.concert).toBeLessThanOrEqual(CALLS_PER_SECOND.concert);
    expect(peaks.premiere).toBeLessThanOrEqual(CALLS_PER_SECOND.premiere);
    await annotate(JSON.stringify({ holds: visits.length, sold: sold.length, overtaken, peaks }));
  },
);
