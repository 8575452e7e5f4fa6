/** What gateways and sidecars share: reporting problems, and ordering reloads and shutdown. */
import { isDeepStrictEqual } from 'node:util';
import { integer, invokeSafely, type Validator } from '@ds/internal';
import { GatewayError } from '../errors.ts';

/** A duration that a timer can hold. */
export const DELAY: Validator<number> = integer(0, 2 ** 31 - 1);

/** Shields the proxy from a listener that throws. */
export function problemReporter(
  onProblem: ((problem: string) => void) | undefined = (text) => console.warn(`gateway: ${text}`),
): (problem: string) => void {
  return (problem) => invokeSafely('@ds/gateway: onProblem', onProblem, problem);
}

/** Runs reloads one at a time, and none after shutdown has begun. */
export class Reloads {
  #last: Promise<void> = Promise.resolve();
  #isClosed = false;

  /** @throws {GatewayError} `GATEWAY_CLOSED` */
  async run(reload: () => Promise<void>): Promise<void> {
    if (this.#isClosed) throw new GatewayError('GATEWAY_CLOSED', 'cannot reload after shutdown');
    const result = this.#last.then(reload);
    // The caller receives the error.
    this.#last = result.catch(() => {});
    return result;
  }

  /** Resolves when the reloads in progress have ended. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#last;
  }
}

/**
 * Compares the settings that a running process cannot change, by field.
 * @throws {GatewayError} `GATEWAY_NEEDS_RESTART`
 */
export function checkUnchanged(
  before: Readonly<Record<string, unknown>>,
  after: Readonly<Record<string, unknown>>,
): void {
  for (const [field, value] of Object.entries(before)) {
    if (isDeepStrictEqual(value, after[field])) continue;
    const change = `from ${value ?? 'absent'} to ${after[field] ?? 'absent'}`;
    throw new GatewayError('GATEWAY_NEEDS_RESTART', `${field}: a change ${change} needs a restart`);
  }
}
