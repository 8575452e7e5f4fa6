/** The last-writer-wins (LWW) register and the multi-value (MV) register. */

import type { ByteReader } from '../encoding/bytes.ts';
import { type Plain, readPlain, writePlain } from '../encoding/plain.ts';
import { type Causal, causal, deltaOf, type StoreType } from './causal.ts';
import type { Crdt, ReplicaId } from './crdt.ts';
import { dotFunction, type ValuedDots, valuesInOrder } from './dots.ts';
import { isLater, NEVER, readStamp, type Stamp, stampAfter, writeStamp } from './lww-timestamp.ts';
import { storedValue } from './validators.ts';

/** The state of an {@link lwwRegister}. */
export interface LastWrite<Value extends Plain> {
  /** The timestamp of the write that set `current`. */
  stamp: Stamp;
  /** Undefined before the first write. */
  current: Value | undefined;
}

interface LastWriteMutators<Value extends Plain> {
  /**
   * `nowMs` is the writer's clock. A write wins over one it has observed, despite any clock skew.
   */
  set(state: LastWrite<Value>, replica: ReplicaId, value: Value, nowMs: number): LastWrite<Value>;
}

/** A register in which the write with the latest timestamp wins. The replica id breaks ties. */
export function lwwRegister<Value extends Plain>(): Crdt<
  LastWrite<Value>,
  Value | undefined,
  LastWriteMutators<Value>
> {
  const absorb = (state: LastWrite<Value>, delta: LastWrite<Value>): void => {
    if (!isLater(delta.stamp, state.stamp)) return;
    state.stamp = delta.stamp;
    state.current = delta.current;
  };

  return {
    tag: 7,
    initial: () => ({ stamp: NEVER, current: undefined }),
    value: ({ current }) => current,

    join(left, right) {
      const joined = { ...left };
      absorb(joined, right);
      return joined;
    },
    absorb,

    mutators: {
      set({ stamp }, replica, value, nowMs) {
        const current = storedValue(value);
        return { stamp: stampAfter(stamp, replica, nowMs), current };
      },
    },

    write(writer, { stamp, current }) {
      writeStamp(writer, stamp);
      if (current !== undefined) writePlain(writer, current);
    },
    read(reader) {
      const stamp = readStamp(reader);
      const current = reader.remaining > 0 ? (readPlain(reader) as Value) : undefined;
      return { stamp, current };
    },
  };
}

type Siblings<Value> = Causal<ValuedDots<Value>>;

interface SiblingMutators<Value extends Plain> {
  set(state: Siblings<Value>, replica: ReplicaId, value: Value): Siblings<Value>;
  clear(state: Siblings<Value>): Siblings<Value>;
}

/** A register that keeps every write that no later write has observed: several, if concurrent. */
export function mvRegister<Value extends Plain>(): Crdt<
  Siblings<Value>,
  readonly Value[],
  SiblingMutators<Value>
> & { readonly storeType: StoreType<ValuedDots<Value>> } {
  const type = dotFunction<Value>(writePlain, readPlain as (reader: ByteReader) => Value);
  return causal(8, type, valuesInOrder, {
    set({ store, context }: Siblings<Value>, replica: ReplicaId, value: Value) {
      const values = [storedValue(value)];
      return deltaOf(type, { dots: [replica, context.next(replica)], values }, store);
    },
    clear: ({ store }: Siblings<Value>) => deltaOf(type, type.empty(), store),
  });
}
