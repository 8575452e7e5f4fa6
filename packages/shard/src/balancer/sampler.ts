/**
 * Samples a router's requests, and exchanges the samples with other routers through the map's store.
 *
 * One request in 8, at random, is offered to a reservoir of 2,048 keys (Vitter's algorithm R); the
 * others cost a decrement. The first such request of a new minute publishes the reservoir as a
 * report, so there is no timer, and an idle router writes nothing.
 *
 * Reports are named by the wall clock. A router whose clock is wrong sees only its own, and takes
 * ages from the monotonic clock, so it neither deletes those of others nor overrates its own.
 */
import type { Clock } from '@ds/clock';
import { type Kv, scan } from '@ds/kv';
import { decodeDocument, encodeDocument, isCount } from '../format/document.ts';
import { concat, toBytes, toText } from '../format/keys.ts';
import { systemKey } from '../format/layout.ts';
import { type Loads, type Sample, WINDOW_MS } from './policy.ts';

const MINUTE_MS = 60_000;
const WINDOW_MINUTES = WINDOW_MS / MINUTE_MS;
const STRIDE = 8;
const MAX_KEYS = 2_048;
const MAX_REPORT_BYTES = 256 * 1024;
/** Each report deletes up to this many expired ones, so those of dead routers do not pile up. */
const MAX_EXPIRED = 8;
const LAST_MINUTE = 9_999_999_999;

/** One router's requests in one minute since the Unix epoch. */
interface Report {
  readonly minute: number;
  requests: number;
  /** A uniform sample of the placement keys, in random order. */
  readonly keys: Uint8Array[];
}

export interface SamplerOptions {
  /** The store of the map, which holds the reports. */
  store(): Kv;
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
  /** The first minute that this router has observed since its clock last stepped. */
  #firstMinute: number;
  /** The wall clock minus the monotonic clock. */
  #offsetMs: number;
  /** The reports outside the window that were last seen, and since when, by their key. */
  #suspects = new Map<string, number>();
  #id: string | undefined;
  #countdown = STRIDE;
  #report: Report;
  #publishing: Promise<void> | undefined;

  constructor(options: SamplerOptions) {
    this.#options = options;
    this.#firstMinute = this.#minute();
    this.#offsetMs = options.clock.now() - options.clock.monotonic();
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
    for await (const { value } of scan(this.#options.store(), bounds, { signal })) {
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
    const { clock } = this.#options;
    const offsetMs = clock.now() - clock.monotonic();
    if (Math.abs(offsetMs - this.#offsetMs) > MINUTE_MS) this.#firstMinute = minute;
    this.#offsetMs = offsetMs;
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
    const { signal, random } = this.#options;
    const store = this.#options.store();
    let left = Math.min(MAX_REPORT_BYTES, store.guarantees.maxBatchBytes / 2);
    const keys = report.keys.filter((key) => {
      left -= 2 * key.length + '{"$hex":""},'.length;
      return left >= 0;
    });
    this.#id ??= Math.floor(random() * 2 ** 48).toString(36);
    const key = concat(this.#key(report.minute), toBytes('the router id', `/${this.#id}`));
    await store.put(key, encodeDocument('load', { ...report, keys }), { signal });
    await this.#expire(store, now);
  }

  /** Deletes a few reports that are far outside the window, in the past or in the future. */
  async #expire(store: Kv, now: number): Promise<void> {
    const { signal, clock } = this.#options;
    const list = async (from: number, to: number, limit: number) =>
      (await store.range({ gte: this.#key(from), lt: this.#key(to), limit }, { signal })).entries;
    const isOwn = (key: Uint8Array): boolean => toText(key).endsWith(`/${this.#id}`);
    const outside = [
      ...(await list(0, now - 2 * WINDOW_MINUTES, MAX_EXPIRED)),
      ...(await list(now + 2 * WINDOW_MINUTES, LAST_MINUTE, MAX_EXPIRED)),
    ];
    // Another router's recent report shows that this clock is right.
    const hasForeign = outside.some(({ key }) => !isOwn(key));
    const recent = hasForeign ? await list(now - 2, now + 1, MAX_EXPIRED) : [];
    const isConfirmed = recent.some(({ key }) => !isOwn(key));
    const nowMs = clock.monotonic();
    const suspects = new Map<string, number>();
    for (const { key } of outside) {
      const seenAtMs = this.#suspects.get(toText(key)) ?? nowMs;
      const isExpired = isConfirmed || isOwn(key) || nowMs - seenAtMs >= WINDOW_MS;
      if (isExpired) await store.delete(key, { signal });
      else suspects.set(toText(key), seenAtMs);
    }
    this.#suspects = suspects;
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
