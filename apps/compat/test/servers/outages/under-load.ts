/** Keeps every row busy while one fault begins and ends, and lists the promises that each row breaks. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Component, ROWS } from './components.ts';
import { eventually, type Site, sql } from './site.ts';

export interface Fault {
  /** What an error must name. */
  readonly cause: RegExp;
  /** What else an error may name. */
  readonly sideEffect?: RegExp;
  /** Whether it begins with more calls than a pool has connections. */
  readonly hasBurst?: boolean;
  /** A row that need not fail. */
  readonly isHarmlessTo?: string;
  /** The rows whose reads must succeed meanwhile. */
  readonly servesReads?: readonly string[];
  /** The sessions are counted after this long. */
  readonly minDurationMs?: number;
  begin(): Promise<unknown>;
  end(): Promise<unknown>;
}

/** The broken promises of each row. */
export type Findings = Record<string, string[]>;

/** All that a client can know of a server that does not answer. A busy machine can cause it in any cell. */
export const SILENCE: RegExp = /(no answer|did not answer|no connection)[\w '/-]* within \d+ ms/;
export const DESTRUCTIVE_ADVICE: RegExp = /\b(drop|delete|truncate|remove)\b/i;

const CALL_INTERVAL_MS = 1_500;
const MAX_SKIPPED_TICKS = 3;
/** More calls than a default pool has connections. */
const BURST = 12;

/** The messages of an error and its causes. */
export function messageOf(error: unknown): string {
  const { message, cause } = Object(error);
  return cause === undefined ? String(message) : `${message} (${messageOf(cause)})`;
}

class Load {
  readonly component: Component;
  readonly acknowledged: string[] = [];
  readonly unsettled = new Map<Promise<unknown>, 'write' | 'read'>();
  errors: string[] = [];
  reads = 0;
  #calls = 0;
  #skippedTicks = 0;
  readonly #timer = setInterval(() => this.#tick(), CALL_INTERVAL_MS);

  constructor(component: Component) {
    this.component = component;
  }

  /** Backs off while calls are in flight, so that a busy machine gets no growing backlog. */
  #tick(): void {
    const trouble = this.component.trouble?.();
    if (trouble !== undefined) this.errors.push(messageOf(trouble));
    if (this.unsettled.size > 0 && this.#skippedTicks++ < MAX_SKIPPED_TICKS) return;
    this.#skippedTicks = 0;
    this.call();
  }

  call(): void {
    const id = `call-${this.#calls++}`;
    this.#track(
      'write',
      this.component.write(id).then(() => this.acknowledged.push(id)),
    );
    this.#track(
      'read',
      this.component.read(id).then(() => (this.reads += 1)),
    );
  }

  /** Resolves to whether a write is acknowledged that begins a few calls from now. */
  progresses(): Promise<boolean> {
    const goal = this.#calls + 1;
    return eventually(() => this.acknowledged.some((id) => Number(id.slice(5)) >= goal));
  }

  /** Resolves to whether the calls that are now in flight end. */
  callsEnd(only?: 'read'): Promise<boolean> {
    const calls = [...this.unsettled].filter(([, kind]) => kind === (only ?? kind));
    return eventually(() => Promise.all(calls.map(([call]) => call)));
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #track(kind: 'write' | 'read', call: Promise<unknown>): void {
    const settled = call
      .catch((error) => this.errors.push(messageOf(error)))
      .finally(() => this.unsettled.delete(settled));
    this.unsettled.set(settled, kind);
  }
}

const BUSY_SESSIONS = `SELECT application_name AS row, count(*)::int FROM pg_stat_activity
  WHERE state = 'active' AND xact_start < now() - interval '2 s' GROUP BY 1`;

/** @param fault is absent if the set-up itself is what the rows must bear */
export async function underLoad(site: Site, fault?: Fault): Promise<Findings> {
  const loads = new Map<string, Load>();
  const findings: Findings = {};
  /** Adds the finding to each row for which `holds` is false. */
  const check = (finding: string, holds: (load: Load, row: string) => Promise<boolean>) =>
    Promise.all(
      [...loads].map(async ([row, load]) => {
        if (!(await holds(load, row))) findings[row]!.push(`${finding}; ${load.errors.at(-1)}`);
      }),
    );

  async function endure(fault: Fault) {
    const { cause, sideEffect, hasBurst, servesReads, isHarmlessTo, minDurationMs = 0 } = fault;
    for (const load of loads.values()) {
      load.errors = [];
      for (let call = 0; call < (hasBurst ? BURST : 2); call += 1) load.call();
    }
    await Promise.all([
      check('a call does not end', (load) =>
        load.callsEnd(load.component.trouble ? 'read' : undefined),
      ),
      check('no error names the cause', ({ errors }, row) =>
        eventually(() => row === isHarmlessTo || errors.some((message) => cause.test(message))),
      ),
      sleep(minDurationMs),
    ]);

    await check('reads stop', async (load, row) => {
      const { reads } = load;
      return !servesReads?.includes(row) || eventually(() => load.reads > reads);
    });
    if (minDurationMs > 0) {
      for (const { row, count } of await sql(site.server, BUSY_SESSIONS)) {
        if (row in ROWS && count > ROWS[row]!.maxSessions)
          findings[row]!.push(`${count} sessions are busy`);
      }
    }
    for (const [row, { errors }] of loads) {
      const isTrue = (message: string) =>
        [cause, sideEffect, SILENCE].some((each) => each?.test(message));
      const wrong = errors.filter(
        (each) => !isTrue(each) || DESTRUCTIVE_ADVICE.test(each.replace(cause, '')),
      );
      findings[row]!.push(...new Set(wrong.map((message) => `a wrong error: ${message}`)));
    }
  }

  try {
    for (const row of Object.keys(ROWS)) {
      findings[row] = [];
      // A busy machine can make an open time out.
      const opening = () => site.open(row);
      loads.set(row, new Load(await opening().catch(opening).catch(opening)));
    }
    await check('it does not start', (load) => load.progresses());
    await fault?.begin();
    if (fault) await endure(fault).finally(fault.end);
    else for (const load of loads.values()) for (let call = 0; call < BURST; call += 1) load.call();
    await check('it does not keep working', (load) => load.progresses());
  } finally {
    for (const load of loads.values()) load.stop();
  }

  await check('a call outlasts the fault', (load) => load.callsEnd());
  await check('an acknowledged write is missing', async ({ component, acknowledged }, row) => {
    if (findings[row]!.some((finding) => finding.startsWith('it does not'))) return true;
    const missing = new Set(acknowledged);
    return eventually(async () => {
      for (const id of missing) if (await component.has(id)) missing.delete(id);
      return missing.size === 0;
    });
  });
  return findings;
}
