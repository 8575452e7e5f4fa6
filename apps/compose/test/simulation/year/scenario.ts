/**
 * One shop lives for 400 days. Only the days on which something happens are simulated: customers
 * call, a quarter is billed, a disk may fill up, and the servers get another release of the
 * application in the middle of it. A ledger outside the shop checks what was acknowledged.
 */
import { drawInteger, World } from '@ds/sim';
import {
  DAY_MS,
  nextQuarter,
  orderVersion,
  type Release,
  SAGA_FORMS,
  STOCK_FORMS,
} from './application.ts';
import { Customers } from './customers.ts';
import { Fleet, type Forms, PROCESSES } from './fleet.ts';
import { Ledger, type Reservations, type Violation } from './ledger.ts';

const DAYS = 400;
const FOUNDED_MS = Date.UTC(2030, 0, 10, 12);
/**
 * The deploys repeat in this order, from a random place, and even the shortest year has all eight. An
 * `accident` replaces killed servers with a release whose stock has another rule, and is rolled back.
 * Kills are few and adjacent, because the new workers' wait for the leases takes many events.
 */
const DEPLOYS = [
  ...(['rolling', 'rolling', 'rolledBack', 'rolling', 'rolling', 'rolling'] as const),
  ...(['accident', 'killed'] as const),
];

export interface Year {
  readonly counts: Readonly<Record<string, number>>;
  readonly violations: readonly Violation[];
}

/** Seeds 1 and 2 use every form of the stock and of the sagas, and 3 and 4 pair them the other way. */
export function formsOf(seed: number): Forms {
  const stock = STOCK_FORMS[seed % STOCK_FORMS.length]!;
  const turn = seed + Math.floor(Math.max(0, seed - 1) / STOCK_FORMS.length);
  return { stock, sagas: SAGA_FORMS[turn % SAGA_FORMS.length]! };
}

/**
 * The gap until the next simulated day. A run's cost is that of its days, so a quarter has about three.
 * No gap passes two bills, because a schedule would take that for an outage and skip the first.
 */
function drawIdleDays(random: () => number, nowMs: number, hasBilled: boolean): number {
  // The bill's saga then expires, and the servers restart, while the schedule's latest time is still
  // the one that was billed.
  if (hasBilled && random() < 0.9) return drawInteger(random, 31, 45);
  // An open order can still be paid after about half of these gaps.
  const days = drawInteger(random, 1, 20);
  if (hasBilled || random() < 0.5) return days;
  return Math.floor((nextQuarter(nowMs) - nowMs) / DAY_MS) + days;
}

/** @throws the first violation */
export async function runYear(seed: number): Promise<Year['counts']> {
  const { counts, violations } = await liveYear(seed, formsOf(seed), () => true);
  const [first] = violations;
  if (first) throw new Error(`${first.check}: ${first.message}`);
  return counts;
}

/** @param isFatal whether a violation ends the year early */
export async function liveYear(
  seed: number,
  forms: Forms,
  isFatal: (violation: Violation) => boolean,
): Promise<Year> {
  const world = new World({ seed, wallMs: FOUNDED_MS });
  const random = world.fork('year');
  const today = (): number => Math.floor(world.now / DAY_MS);
  const ledger = new Ledger(today);
  const fleet = new Fleet(world, ledger, forms);
  const customers = new Customers(world, fleet, ledger);
  const counts = { rolling: 0, killed: 0, rolledBack: 0, accident: 0, fullDisks: 0, bills: 0 };
  const releaseOf = (number: number): Release => ({
    number,
    unitsPerOrder: 1 + (number % 3),
  });

  let billedMs = FOUNDED_MS;
  const awaitBill = async (): Promise<void> => {
    if (nextQuarter(billedMs) > FOUNDED_MS + world.now) return;
    billedMs = nextQuarter(billedMs);
    const id = `bill/${new Date(billedMs).toISOString()}`;
    await fleet.call(({ sagas }) => sagas.result(id));
    ledger.completeBill(id);
    counts.bills += 1;
  };
  const auditStock = async (id: string): Promise<void> => {
    const answer = await fleet.call(({ stock }) => stock.query(), { from: [id] });
    ledger.compareStock('stock', id, answer as Reservations);
  };

  let number = 1;
  let turn = drawInteger(random, 0, DEPLOYS.length - 1);
  const liveDay = async (): Promise<void> => {
    const kind = DEPLOYS[turn++ % DEPLOYS.length]!;
    const before = number;
    if (kind !== 'accident') number += kind === 'rolledBack' ? -1 : 1;
    const release = releaseOf(number);
    const deploy = async (): Promise<void> => {
      if (random() < 0.25) {
        fleet.fillDisk();
        counts.fullDisks += 1;
        await world.runFor(2_000);
      }
      await world.runFor(random() * 1_000);
      if (kind === 'killed') await fleet.replaceAll(release);
      else if (kind !== 'accident') await fleet.roll(release);
    };
    const calls = Promise.all([customers.visit(orderVersion(before)), awaitBill()]);
    await fleet.finish(`day ${today()} (${kind})`, calls, deploy);
    if (kind === 'accident') {
      await fleet.tryOut({ ...release, unitsPerOrder: 10 });
      await fleet.replaceAll(release);
    }
    await fleet.finish(`the audit of day ${today()}`, Promise.all(PROCESSES.map(auditStock)));
    counts[kind] += 1;
  };

  try {
    await fleet.found(releaseOf(number));
    while (today() < DAYS && !ledger.violations.some(isFatal)) {
      const { bills } = counts;
      await liveDay();
      const idleDays = drawIdleDays(random, FOUNDED_MS + world.now, counts.bills > bills);
      await fleet.skip(Math.min(idleDays, DAYS - today()) * DAY_MS);
    }
    if (today() >= DAYS)
      await fleet.finish('the last day', Promise.all([customers.leave(), awaitBill()]));
    const { events } = world.counts();
    return { counts: { ...counts, ...customers.counts, events }, violations: ledger.violations };
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}
