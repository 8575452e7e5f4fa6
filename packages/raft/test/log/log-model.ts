/**
 * Model of the log's legal states after a power loss: any state from the last completed sync to the
 * last write. A write of several records may survive as a prefix.
 */
import type { LogWrite, RaftLog } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';

/** The log violated its contract. */
export class LogViolation extends Error {
  override readonly name = 'LogViolation';
}

const decoder = new TextDecoder();

/** A log's entire observable state, as text. */
export function describeLog(log: RaftLog): string {
  const recovered = log.recovered();
  const { base, lastIndex } = recovered;
  const entries: unknown[] = [];
  for (let index = base.index + 1; index <= lastIndex;) {
    for (const { term, kind, command } of log.read(index, lastIndex, 2_000)) {
      entries.push([index, term, kind, decoder.decode(command)]);
      index += 1;
    }
  }
  return JSON.stringify({ ...recovered, entries });
}

export class LogModel {
  /** The log's state if no write is lost. */
  log: MemoryRaftLog = new MemoryRaftLog();
  /** The legal states, from the last durable one to the latest. */
  #states: string[] = [describeLog(this.log)];
  /** Sequence number of `#states[0]`. */
  #first = 0;
  /** The snapshots that recovery may find staged, oldest first. */
  #staged: (string | undefined)[] = [undefined];

  /** The number of the latest state. */
  get issued(): number {
    return this.#first + this.#states.length - 1;
  }

  write({ hardState, reset, entries, compact }: LogWrite): void {
    if (hardState !== undefined) this.#take({ hardState, entries: [] });
    if (reset !== undefined) this.#take({ reset, entries: [] });
    for (const entry of entries) this.#take({ entries: [entry] });
    if (compact !== undefined) this.#take({ compact, entries: [] });
  }

  /** Records the completion of a sync that started in state number `state`. */
  synced(state: number): void {
    if (state <= this.#first) return;
    this.#states = this.#states.slice(state - this.#first);
    this.#first = state;
  }

  /** Allows this snapshot (or none, for `undefined`) as the staged one. */
  mayStage(name: string | undefined): void {
    this.#staged.push(name);
  }

  /** Marks a snapshot as durably staged, unless a later one has replaced it. */
  hasStaged(name: string): void {
    this.#staged = this.#staged.slice(Math.max(0, this.#staged.indexOf(name)));
  }

  /**
   * Checks a reopened log, and treats its state as durable from now on.
   * @throws {LogViolation} if that state is not legal.
   */
  recovered(log: RaftLog): void {
    const found = describeLog(log);
    if (!this.#states.includes(found)) {
      throw new LogViolation(`found ${found}, not one of ${this.#states.join('\n')}`);
    }
    // Ignore syncs that began before the restart.
    this.#first = this.issued + 1;
    this.#states = [found];
    const staged = log.stagedSnapshot();
    const name = staged && stagedName(staged.index, [...staged.chunks()]);
    if (!this.#staged.includes(name)) {
      throw new LogViolation(`found ${name} staged, not one of ${this.#staged.join(', ')}`);
    }
    this.#staged = [name];
    this.#become(log);
  }

  #take(part: LogWrite): void {
    this.log.write(part);
    this.#states.push(describeLog(this.log));
  }

  /** Resets the model to the recovered state. */
  #become(log: RaftLog): void {
    const { base, lastIndex, hardState, configurations } = log.recovered();
    const [first] = configurations;
    this.log = new MemoryRaftLog();
    this.log.write({ hardState, entries: [] });
    if (first === undefined) return;
    this.log.write({ reset: { ...base, configuration: first.configuration }, entries: [] });
    if (lastIndex === base.index) return;
    this.log.write({ entries: log.read(base.index + 1, lastIndex, Number.MAX_VALUE) });
  }
}

export function stagedName(index: number, chunks: readonly Uint8Array[]): string {
  return `${index}: ${chunks.map((chunk) => decoder.decode(chunk)).join(' ')}`;
}
