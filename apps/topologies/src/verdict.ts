/** Compares a measurement with the guarantees that the store itself declares. */
import type { Ack, Consistency, Guarantees } from '@ds/kv';
import type { Ledger } from './bank/ledger.ts';
import type { Measurement } from './measurement.ts';

/** The store's conflict rule, and the levels at which the carts use it. */
export interface Declared {
  readonly consistency: Consistency;
  readonly ack: Ack;
  readonly conflicts: Guarantees['conflicts'];
}

export interface Result extends Measurement {
  readonly topology: string;
  readonly title: string;
  readonly declared: Declared;
  /** Present if the topology ran the bank. */
  readonly bank?: Ledger | undefined;
  /** The guarantees that were broken. */
  readonly violations: readonly string[];
}

/** With one write order and one copy, a failover may discard writes, but must list them. */
export function promisesListedLoss({ ack, conflicts }: Declared): boolean {
  return ack === 'one' && conflicts === 'none';
}

/** No fault destroys a disk, so one copy is enough where concurrent writes are kept. */
export function promisesNoLoss(declared: Declared): boolean {
  return declared.conflicts !== 'last-wins' && !promisesListedLoss(declared);
}

export function promisesFreshReads(declared: Declared): boolean {
  const { consistency, ack } = declared;
  if (consistency === 'quorum') return ack !== 'one' && promisesNoLoss(declared);
  return consistency === 'linearizable';
}

export function findViolations(measured: Measurement, declared: Declared): string[] {
  const { lostWrites, listedLostWrites, staleReads, phantomItems } = measured;
  const checks: [isBroken: boolean, message: string][] = [
    [
      promisesNoLoss(declared) && lostWrites > 0,
      `writes acknowledged with '${declared.ack}' were lost: ${lostWrites}`,
    ],
    [
      promisesListedLoss(declared) && listedLostWrites < lostWrites,
      `lost writes were not listed: ${lostWrites - listedLostWrites}`,
    ],
    [
      promisesFreshReads(declared) && staleReads > 0,
      `'${declared.consistency}' reads were stale: ${staleReads}`,
    ],
    [phantomItems > 0, `items were read that no shopper added: ${phantomItems}`],
    [!measured.converged, 'the replicas did not converge after the faults were healed'],
    [
      measured.acknowledgedWrites === 0 || measured.reads === 0,
      'no write or no read succeeded, so nothing was verified',
    ],
  ];
  return checks.filter(([isBroken]) => isBroken).map(([, message]) => message);
}

export function exitCodeOf(results: readonly Result[]): number {
  return results.some(({ violations }) => violations.length > 0) ? 1 : 0;
}
