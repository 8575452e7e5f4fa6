/**
 * Samples a router's requests, and exchanges the samples with other routers through the map's store.
 *
 * One request in 8, at random, is offered to a reservoir of 2,048 keys (Vitter's algorithm R); the
 * others cost a decrement. The first such request of a new minute publishes the reservoir as a
 * report, so there is no timer, and an idle router writes nothing.
 */
import type { Clock } from '@ds/clock';
import { type Kv, scan } from '@ds/kv';
import { decodeDocument, encodeDocument, isCount } from '../document.ts';
import { concat, toBytes } from '../keys.ts';
import { systemKey } from '../layout.ts';
import { type Loads, type Sample, WINDOW_MS } from './next-step.ts';

const MINUTE_MS = 60_000;
const WINDOW_MINUTES = WINDOW_MS / MINUTE_MS;
const STRIDE = 8;
const MAX_KEYS = 2_048;
const MAX_REPORT_BYTES = 256 * 1024;
/** Each report deletes up to this many expired ones, so those of dead routers do not pile up. */
const MAX_EXPIRED = 4;

/** One router's requests in one minute since the Unix epoch. */
interface Report {
  readonly minute: number;
  requests: number;
  /** A uniform sample of the placement keys, in random order. */
  readonly keys: Uint8Array[];
}

export interface SamplerOptions {
  /** Holds the reports. */
  readonly store: Kv;
  readonly storeId: string;
  readonly clock: Clock;
  readonly random: () => number;
  /** Aborts when the router closes. */
  readonly signal: AbortSignal;
  /** Receives the failure to publish a report. That minute is then missing from the loads. */
  onError(error: unknown): void;
}

export class LoadSampler {
  readonly #options: SamplerOptions;
  readonly #firstMinute: number;
  #id: string | undefined;
  #countdown = STRIDE;
  #report: Report;
  #publishing: Promise<void> | undefined;

  constructor(options: SamplerOptions) {
    this.#options = options;
    this.#firstMinute = this.#minute();
    this.#report = { minute: this.#firstMinute, requests: 0, keys: [] };
  }

  record(placed: Uint8Array): void {
    if (--this.#countdown === 0) this.#sample(placed);
  }

  /** The loads of all routers over the last complete minutes, in no order. */
  async loads(signal: AbortSignal): Promise<Loads> {
    const now = this.#rotate().minute;
    await this.#publishing;
    const bounds = { gte: this.#key(now - WINDOW_MINUTES), lt: this.#key(now) };
    const reports: Report[] = [];
    for await (const { value } of scan(this.#options.store, bounds, { signal })) {
      reports.push(decodeDocument('load', value, isValidReport));
    }
    const first = Math.min(this.#firstMinute, reports[0]?.minute ?? now);
    const observedMs = Math.min(now - first, WINDOW_MINUTES) * MINUTE_MS;
    const samples = reports.flatMap(({ requests, keys }) =>
      keys.map((key): Sample => ({ key, weight: (requests * 1_000) / observedMs / keys.length })),
    );
    return { samples, observedMs };
  }

  #sample(placed: Uint8Array): void {
    const { random } = this.#options;
    // A fixed stride would miss keys of a periodic workload.
    this.#countdown = 1 + Math.floor(random() * (2 * STRIDE - 1));
    const report = this.#rotate();
    const { keys } = report;
    report.requests += STRIDE;
    const place = Math.floor(random() * (report.requests / STRIDE));
    if (place >= MAX_KEYS) return;
    if (place < keys.length && keys.length < MAX_KEYS) keys.push(keys[place]!);
    keys[place] = placed.slice();
  }

  #rotate(): Report {
    const [last, minute] = [this.#report, this.#minute()];
    if (minute === last.minute) return last;
    // While the store is stalled, reports are dropped instead of queued.
    if (last.keys.length > 0) {
      this.#publishing ??= this.#publish(last, minute)
        .catch(this.#options.onError)
        .finally(() => {
          this.#publishing = undefined;
        });
    }
    this.#report = { minute, requests: 0, keys: [] };
    return this.#report;
  }

  async #publish(report: Report, now: number): Promise<void> {
    const { store, signal, random } = this.#options;
    let left = Math.min(MAX_REPORT_BYTES, store.guarantees.maxBatchBytes / 2);
    const keys = report.keys.filter((key) => {
      left -= 2 * key.length + '{"$hex":""},'.length;
      return left >= 0;
    });
    this.#id ??= Math.floor(random() * 2 ** 48).toString(36);
    const key = concat(this.#key(report.minute), toBytes('the router id', `/${this.#id}`));
    await store.put(key, encodeDocument('load', { ...report, keys }), { signal });
    // Twice the window, in case this router's clock is ahead.
    const expired = {
      gte: this.#key(0),
      lt: this.#key(now - 2 * WINDOW_MINUTES),
      limit: MAX_EXPIRED,
    };
    for (const { key } of (await store.range(expired, { signal })).entries) {
      await store.delete(key, { signal });
    }
  }

  #key(minute: number): Uint8Array {
    const digits = `${Math.max(0, minute)}`.padStart(10, '0');
    return systemKey('load', toBytes('the store id', `${this.#options.storeId}/${digits}`));
  }

  #minute(): number {
    return Math.floor(this.#options.clock.now() / MINUTE_MS);
  }
}

function isValidReport({ minute, requests, keys }: Report): boolean {
  return (
    [minute, requests].every(isCount) &&
    requests > 0 &&
    keys.every((key) => key instanceof Uint8Array)
  );
}
