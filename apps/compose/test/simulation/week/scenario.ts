/**
 * The tutorial's ticket shop lives for a week, on the shipped defaults. It has thousands of tenants, of
 * which one floods, and gets requests near each limit of size. Meanwhile it goes through rolling deploys
 * that change its indexes, commands and sagas, a rollback, kills, a replaced node, and a backup with its
 * restore. The seed decides their order and overlaps (plan.ts). A failure begins with its check:
 *
 * - `seats`: no seat is sold twice or stranded, and each sale has its charge (audit.ts).
 * - `index`: every index equals a scan, on every node (audit.ts).
 * - `limit`: no throttle, concurrency limit or rate limit is exceeded beyond its bound (bounds.ts).
 * - `fairness`: no small tenant waits for the flood (bounds.ts, and `#awaitSagas` here).
 * - `loss`: all that was acknowledged is stored, unless it came after the restored backup.
 *
 * Idle time costs heartbeats, so only 10 to 30 seconds of each day are simulated. All processes are
 * paused for the rest, with whatever work the flood has left.
 */
import type { FoundSaga } from '@ds/saga';
import { World } from '@ds/sim';
import {
  checkFoundHolds,
  checkNothingIsLost,
  checkNothingIsStranded,
  checkSeats,
  checkStoredIndexes,
  readSagas,
  readShop,
  type Shop,
  storeOf,
} from './audit.ts';
import { checkRateLimits, checkThrottles, checkTurns } from './bounds.ts';
import { Customers, FLOOD, type Visit } from './customers.ts';
import { type Backup, Fleet } from './fleet.ts';
import { type Check, Ledger, violation } from './ledger.ts';
import { BUSY_MS, type Day, drawWeek, type Step } from './plan.ts';

interface Size {
  /** The small tenants of one crowd, by how far they go. */
  readonly crowd: Readonly<Record<Visit, number>>;
  /** The checkouts of each of the two floods. */
  readonly flood: number;
}

const FULL: Size = { crowd: { register: 45, hold: 11, pay: 4 }, flood: 150 };
const SMALL: Size = { crowd: { register: 2, hold: 2, pay: 2 }, flood: 100 };

const DAY_MS = 86_400_000;
/** Tenants arrive in this many crowds a day, whose commands share their commits. */
const CROWDS = 5;
const GREEDY_TENANTS = 4;
/** Several leases of a saga worker. */
const WITHIN_MS = 120_000;

export const runWeek = (seed: number) => liveWeek(seed, FULL);
/** The same events, with fewer tenants. */
export const runSmallWeek = (seed: number) => liveWeek(seed, SMALL);

async function liveWeek(seed: number, size: Size): Promise<Record<string, number>> {
  // The tutorial's code has no `onProblem`, so its alerts go to the console.
  const { warn } = console;
  const alerts: string[] = [];
  const world = new World({ seed, wallMs: Date.UTC(2030, 0, 7, 12) });
  console.warn = (alert) => alerts.push(`${world.now} ms: ${alert}`.slice(0, 400));
  try {
    return await new Week(world, size).run();
  } catch (cause) {
    const context = `at ${world.now} ms, after these alerts:\n${alerts.slice(-5).join('\n')}`;
    throw new Error(`${(cause as Error).message}\n${context}`, { cause });
  } finally {
    console.warn = warn;
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}

class Week {
  readonly #world: World;
  readonly #size: Size;
  readonly #random: () => number;
  readonly #ledger: Ledger;
  readonly #fleet: Fleet;
  readonly #customers: Customers;
  readonly #backup = Promise.withResolvers<Backup>();
  readonly #counts = { busySeconds: 0, indexes: 0, forgotten: 0, leftOvernight: 0, parked: 0 };
  /** What the week is waiting for, to explain a hang. */
  readonly #pending = new Set<{ what: string }>();
  #failure: unknown;

  constructor(world: World, size: Size) {
    this.#world = world;
    this.#size = size;
    this.#random = world.fork('week');
    this.#ledger = new Ledger(world, (error) => (this.#failure ??= error));
    this.#fleet = new Fleet(world, this.#ledger);
    this.#customers = new Customers(world, this.#fleet, this.#ledger);
  }

  async run(): Promise<Record<string, number>> {
    const ledger = this.#ledger;
    const days = drawWeek(this.#random, this.#customers.nearLimits.length);
    await this.#finish('the opening', this.#fleet.found());
    await this.#finish('the opening', this.#customers.openShop());

    for (const [n, day] of days.entries()) {
      await this.#finish(`day ${n}`, this.#liveDay(day));
      await this.#finish(`the audit of day ${n}`, this.#auditDay());
      this.#counts.busySeconds += Math.round((this.#world.now - n * DAY_MS) / 1_000);
      await this.#skip((n + 1) * DAY_MS - this.#world.now);
    }
    await this.#finish('the last audit', this.#auditWeek());

    return {
      ...this.#counts,
      ...this.#customers.counts,
      ...checkTurns(ledger),
      exhaustedKeys: checkRateLimits(ledger),
      providerCalls: ledger.providerCalls.length,
      mails: ledger.mails.length,
      events: this.#world.counts().events,
    };
  }

  async #liveDay(day: Day): Promise<void> {
    const customers = this.#customers;
    const crowd = () =>
      Promise.all(
        Object.entries(this.#size.crowd).flatMap(([last, length]) =>
          Array.from({ length }, () => customers.visit(last as Visit)),
        ),
      );
    const soon = (what: string, count: number, work: () => Promise<unknown>) =>
      Array.from({ length: count }, () => this.#at(BUSY_MS * this.#random(), what, work));

    let isOver = false;
    const steps = day.map((step) => this.#at(step.atMs, step.kind, () => this.#take(step)));
    const busy = Promise.all([...steps, ...soon('a crowd', CROWDS, crowd)]);
    const greedy = soon('a greedy tenant', GREEDY_TENANTS, () => customers.insist(() => isOver));
    await Promise.all([busy.then(() => (isOver = true)), ...greedy]);
  }

  async #take(step: Step): Promise<void> {
    const fleet = this.#fleet;
    if (step.kind === 'deploy') await fleet.deploy(step.release, step.nodes);
    else if (step.kind === 'nearLimit') await this.#customers.nearLimits[step.number]!();
    else if (step.kind === 'flood') await this.#customers.flood(this.#size.flood);
    else if (step.kind === 'backup') this.#backup.resolve(await fleet.backUp());
    else if (step.kind !== 'restore') await fleet[step.kind]();
    else this.#counts.forgotten = await fleet.restore(await this.#backup.promise);
  }

  async #auditDay(): Promise<void> {
    const ledger = this.#ledger;
    checkThrottles(ledger);
    checkRateLimits(ledger);
    checkTurns(ledger);
    await this.#auditNodes();

    // The flood has more statements than its throttle allows today, and the others do not wait for those.
    // After a rollback, they may wait for their code.
    const { hasNewestRelease } = this.#fleet;
    const mustEnd = ({ tenant }: FoundSaga): boolean => hasNewestRelease && tenant !== FLOOD;
    const sagas = await this.#awaitSagas('fairness', mustEnd);
    this.#counts.leftOvernight += sagas.filter(({ ending }) => ending === undefined).length;
    this.#counts.parked += sagas.filter(({ state }) => state === 'parked').length;
  }

  /** A night has passed, so all holds are due. */
  async #auditWeek(): Promise<void> {
    await this.#fleet.sleep(2_000);
    const sagas = await this.#awaitSagas('seats', ({ saga }) => saga === 'checkout');
    for (const shop of await this.#auditNodes()) checkNothingIsStranded(shop, sagas, this.#ledger);
    checkThrottles(this.#ledger);
  }

  async #auditNodes(): Promise<Shop[]> {
    const fleet = this.#fleet;
    if (fleet.oldestRelease >= 2) await fleet.callNode(checkFoundHolds);
    const audits = fleet.nodes.map((id) =>
      fleet.callNode(async (node) => {
        await node.db.readIndex();
        const store = storeOf(node);
        const shop = readShop(store);
        this.#counts.indexes += checkStoredIndexes(store, id);
        checkSeats(shop, this.#ledger);
        checkNothingIsLost(shop, this.#ledger);
        return shop;
      }, id),
    );
    return Promise.all(audits);
  }

  /** Resolves with all sagas, once those that `mustEnd` have ended. */
  async #awaitSagas(check: Check, mustEnd: (saga: FoundSaga) => boolean): Promise<FoundSaga[]> {
    const endMs = this.#world.now + WITHIN_MS / 2;
    for (; ; await this.#fleet.sleep(1_000)) {
      const sagas = await this.#fleet.callNode((node) => readSagas(node, this.#ledger));
      const late = sagas.find((saga) => saga.ending === undefined && mustEnd(saga));
      if (late === undefined) return sagas;
      if (this.#world.now < endMs) continue;

      const status = await this.#fleet.callNode(({ sagas }) => sagas.describe(late.id));
      const { state, parked, steps } = status;
      throw violation(check, `${late.id} stays ${JSON.stringify({ state, parked, steps })}`);
    }
  }

  async #at(delayMs: number, what: string, work: () => Promise<unknown>): Promise<void> {
    await this.#fleet.sleep(delayMs);
    const entry = { what };
    this.#pending.add(entry);
    await work();
    this.#pending.delete(entry);
  }

  /** Runs the world until `work` has ended. */
  async #finish(what: string, work: Promise<unknown>, withinMs = WITHIN_MS): Promise<void> {
    let isDone = false;
    work.then(
      () => (isDone = true),
      (error) => (this.#failure ??= error),
    );
    await this.#world.reaches(() => isDone || this.#failure !== undefined, { withinMs });
    if (this.#failure !== undefined) throw this.#failure;
    if (isDone) return;
    const pending = new Set(this.#pending.values().map((entry) => entry.what));
    throw new Error(`${what} did not end, and waits for: ${[...pending].join(', ')}`);
  }

  #skip(ms: number): Promise<void> {
    return this.#finish('the night', this.#fleet.skip(ms), ms + 1_000);
  }
}
