/** A factory for every placement, so that shared properties are tested on each. */
import {
  Directory,
  HashRing,
  Jump,
  Ketama,
  KeyRanges,
  Maglev,
  Modulo,
  MultiProbe,
  Rendezvous,
  Slots,
  type View,
  type ViewOptions,
} from '../src/index.ts';

export type Make = (options: ViewOptions) => View;

/** The placements that never move a key between remaining nodes. */
export const consistent: Readonly<Record<string, Make>> = {
  HashRing: (options) => new HashRing({ points: 40, ...options }),
  MultiProbe: (options) => new MultiProbe(options),
  Rendezvous: (options) => new Rendezvous(options),
  Jump: (options) => new Jump(options),
  Directory: (options) => new Directory({ points: 20, ...options }),
  KeyRanges: (options) => new KeyRanges(options),
};

export const placements: Readonly<Record<string, Make>> = {
  ...consistent,
  Maglev: (options) => new Maglev({ tableSize: 1_024, ...options }),
  Modulo: (options) => new Modulo(options),
  Slots: (options) => new Slots({ slots: 256, ...options }),
  Ketama: (options) => new Ketama(options),
};

export const keys: readonly string[] = Array.from({ length: 300 }, (_, i) => `user:${i}`);

export function names(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `node-${i}`);
}
