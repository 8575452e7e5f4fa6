/** Upcasting: converts a stored event to the current schema version, one version at a time. */
import { frozenCopy, requireSync, show } from '@ds/internal';
import type { DomainEvent } from './stored-event.ts';

/**
 * Converts an event to the next schema version. Typed as a method, so that it may declare a
 * narrower parameter type.
 */
export type Upcaster = { upcast(event: unknown): DomainEvent }['upcast'];
export type Upcasters = ReadonlyMap<string, readonly Upcaster[]>;

/** Bounds upcasting, in case renames form a cycle. */
const MAX_STEPS = 1_000;

const NONE: readonly Upcaster[] = [];

export function upcast(
  stored: DomainEvent,
  storedShape: number,
  upcasters: Upcasters,
): DomainEvent {
  let event = stored;
  let shape = storedShape;
  for (let step = 0; step < MAX_STEPS; step += 1) {
    const { type } = event;
    const chain = upcasters.get(type) ?? NONE;
    if (shape === chain.length) return event;
    if (shape > chain.length) {
      throw new TypeError(
        `a newer program wrote it with schema version ${shape}, but this one knows only up to ${chain.length}`,
      );
    }
    const who = `upcaster ${shape} of '${type}'`;
    const next = requireSync(who, chain[shape]!(event), 'an upcaster may depend only on the event');
    if (typeof next?.type !== 'string') {
      throw new TypeError(`${who} must return an event, got ${show(next)}`);
    }
    event = frozenCopy(who, next);
    shape = event.type === type ? shape + 1 : 0;
  }
  throw new TypeError('its upcasters rename it in a cycle');
}

/** Each event type with its upcasters, for a checksum of their source text. */
export function listOf(upcasters: Upcasters = new Map()): unknown[] {
  return Array.from(upcasters, ([type, chain]) => [type, ...chain]);
}
