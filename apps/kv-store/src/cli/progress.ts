/** Import progress on stderr: a bar on a terminal, otherwise a line every few seconds. */
export interface ProgressState {
  /** Fraction of the source's bytes, from 0 to 1; `undefined` if the size is unknown. */
  readonly fraction: number | undefined;
  readonly records: number;
  /** Titles, repeated headers and rows of empty cells. */
  readonly skipped: number;
  readonly retries: number;
}

const WIDTH = 28;
const TERMINAL_EVERY_MS = 100;
const LOG_EVERY_MS = 5_000;

export class Progress {
  readonly #out: NodeJS.WriteStream;
  readonly #startedMs = performance.now();
  #shownMs = Number.NEGATIVE_INFINITY;

  constructor(out: NodeJS.WriteStream = process.stderr) {
    this.#out = out;
  }

  /** Renders `state`, throttled. */
  update(state: ProgressState): void {
    const now = performance.now();
    const everyMs = this.#out.isTTY ? TERMINAL_EVERY_MS : LOG_EVERY_MS;
    if (now - this.#shownMs < everyMs) return;
    this.#shownMs = now;
    this.#show(state);
  }

  /** Renders the final state, unthrottled. */
  finish(state: ProgressState): void {
    this.#show(state);
    if (this.#out.isTTY) this.#out.write('\n');
  }

  #show({ fraction, records, skipped, retries }: ProgressState): void {
    const seconds = (performance.now() - this.#startedMs) / 1_000;
    const perSecond = seconds > 0 ? Math.round(records / seconds) : 0;
    const percent = fraction === undefined ? '' : `${Math.floor(fraction * 100)}%  `.padStart(6);
    const retried = retries === 0 ? '' : `, ${retries} retries`;
    const left = skipped === 0 ? '' : `, ${skipped} title, header or empty rows skipped`;
    const facts = `${percent}${records} records, ${perSecond}/s${retried}${left}`;
    if (!this.#out.isTTY) {
      this.#out.write(`${facts}\n`);
      return;
    }
    const filled = Math.min(WIDTH, Math.round((fraction ?? 0) * WIDTH));
    const bar = '█'.repeat(filled) + '░'.repeat(WIDTH - filled);
    this.#out.write(`\r${bar} ${facts}\u001b[K`);
  }
}
