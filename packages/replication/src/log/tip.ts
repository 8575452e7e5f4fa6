import type { ReplicaLog } from './replica-log.ts';

/** Remembers an entry, to detect that the log was since truncated or replaced by a snapshot. */
export class Tip {
  readonly position: number;
  readonly #log: ReplicaLog;
  readonly #version: string;

  constructor(log: ReplicaLog, position: number) {
    this.position = position;
    this.#log = log;
    this.#version = this.#currentVersion();
  }

  isIntact(): boolean {
    const { ready, last } = this.#log;
    return ready && this.position <= last.position && this.#version === this.#currentVersion();
  }

  isLast(): boolean {
    return this.position === this.#log.last.position && this.isIntact();
  }

  #currentVersion(): string {
    return this.position === 0 ? '' : this.#log.versionAt(this.position);
  }
}
