/**
 * The bank workload: one teller per node transfers money between accounts, and audits the total.
 *
 * Each teller runs one transaction at a time. An audit that keeps conflicting therefore holds back
 * its teller's transfers, which lets audits finish on a busy machine too.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { DemoError } from '@ds/demo';
import type { Outcome } from '../node/teller.ts';
import { retry } from '../retry.ts';
import type { Supervisor } from '../supervisor.ts';
import { parkMiller } from '../workload.ts';
import { ACCOUNTS, type Ledger, TOTAL, type Transfer, totalOf } from './ledger.ts';

/** Every third transaction of a teller is an audit. */
const AUDIT_PERIOD = 3;
/** A teller pauses for as long as its node takes to receive this many cart requests. */
const REQUESTS_PER_PAUSE = 5;
const MAX_AMOUNT = 40;

export class Bank {
  readonly ledger: Ledger = {
    committed: 0,
    aborted: 0,
    unknown: 0,
    acrossShards: 0,
    audits: 0,
    wrongTotals: [],
    errors: [],
    statement: [],
  };
  readonly #supervisor: Supervisor;
  readonly #pauseMs: number;
  readonly #random = parkMiller();
  readonly #tellers = new Map<string, Promise<void>>();
  #isStopped = false;

  /** @param rate cart requests per second to each node */
  constructor(supervisor: Supervisor, rate: number) {
    this.#supervisor = supervisor;
    this.#pauseMs = (1_000 * REQUESTS_PER_PAUSE) / rate;
  }

  /** Creates the accounts, and starts the tellers. */
  async open(): Promise<void> {
    await this.#untilCommitted('Opening the accounts', (node) =>
      this.#node(node).call('openAccounts'),
    );
    await this.#untilCommitted('The first audit', (node) => this.#audit(node));
    this.startTellers();
  }

  /** Starts a teller on each member that has none. */
  startTellers(): void {
    for (const [index, node] of this.#supervisor.members.entries()) {
      if (!this.#tellers.has(node)) this.#tellers.set(node, this.#work(node, index));
    }
  }

  /** Resolves when `node` is in the middle of committing a transfer, which it never finishes. */
  async stallTransfer(node: string): Promise<void> {
    await retry(this.#supervisor.signal, async () => {
      const outcome = await this.#node(node).call('stallTransfer', this.#nextTransfer());
      this.#count(outcome === 'stalled' ? { type: 'unknown' } : outcome);
      if (outcome !== 'stalled') throw new DemoError(`${node} could not prepare a transfer.`);
    });
  }

  /** Resolves when a further transfer across shards has committed. */
  async untilTransferred(): Promise<void> {
    const before = this.ledger.acrossShards;
    await retry(this.#supervisor.signal, async () => {
      if (this.ledger.acrossShards === before) throw this.#failure('A transfer across shards');
    });
  }

  /** Resolves when the transactions in flight have finished. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#tellers.values());
  }

  /** Runs the final audit. The tellers must have stopped, and the faults must be healed. */
  async finish(): Promise<Ledger> {
    await this.#untilCommitted('The final audit', (node) => this.#audit(node));
    return this.ledger;
  }

  async #work(node: string, firstTurn: number): Promise<void> {
    for (let turn = firstTurn; !this.#isStopped; turn++) {
      if (this.#node(node).isOpen) {
        await (turn % AUDIT_PERIOD === AUDIT_PERIOD - 1 ? this.#audit(node) : this.#transfer(node));
      }
      await sleep(this.#pauseMs);
    }
  }

  async #transfer(node: string): Promise<void> {
    const outcome = await orUnknown(this.#node(node).call('transfer', this.#nextTransfer()));
    this.#count(outcome);
    if (outcome.type === 'committed' && outcome.value) this.ledger.acrossShards++;
  }

  async #audit(node: string): Promise<Outcome<unknown>> {
    const outcome = await orUnknown(this.#node(node).call('audit'));
    if (outcome.type === 'error') this.#count(outcome);
    if (outcome.type !== 'committed') return outcome;
    this.ledger.audits++;
    this.ledger.statement = outcome.value;
    const total = totalOf(outcome.value);
    if (total !== TOTAL) addOnce(this.ledger.wrongTotals, total);
    return outcome;
  }

  #count(outcome: Outcome<unknown>): void {
    if (outcome.type === 'error') addOnce(this.ledger.errors, outcome.message);
    else this.ledger[outcome.type]++;
  }

  /** Prefers accounts that the latest audit found on different shards. */
  #nextTransfer(): Transfer {
    const pick = <T>(list: readonly T[]): T => list[Math.floor(this.#random() * list.length)]!;
    const { name: from, shard } = pick(this.ledger.statement);
    const remote = this.ledger.statement.filter((account) => account.shard !== shard);
    const to = remote.length > 0 ? pick(remote).name : pick(ACCOUNTS.filter((id) => id !== from));
    return { from, to, amount: Math.ceil(this.#random() * MAX_AMOUNT) };
  }

  #untilCommitted(what: string, run: (node: string) => Promise<Outcome<unknown>>): Promise<void> {
    return retry(this.#supervisor.signal, async () => {
      const outcome = await run(this.#supervisor.reachable()[0]!);
      if (outcome.type === 'error') this.#count(outcome);
      if (outcome.type !== 'committed') throw this.#failure(what);
    });
  }

  #failure(what: string): DemoError {
    return new DemoError(`${what} did not commit.`, { output: this.ledger.errors });
  }

  #node(id: string) {
    return this.#supervisor.nodes.get(id)!;
  }
}

/** A call fails if its node is killed meanwhile, which leaves the outcome unknown. */
function orUnknown<T>(call: Promise<Outcome<T>>): Promise<Outcome<T>> {
  return call.catch(() => ({ type: 'unknown' }));
}

function addOnce<T>(list: T[], item: T): void {
  if (!list.includes(item)) list.push(item);
}
