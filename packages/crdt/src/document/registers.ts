/** Register and counter fields. Each type resolves concurrent writes differently. */
import { argument, type Validator, validator } from '@ds/internal';
import type { Plain } from '../plain.ts';
import { plainCopy } from '../plain.ts';
import { plain } from '../validators.ts';
import { all, type Item, latest, type OneOrMany, type Write } from './contents.ts';
import type { Field, Type } from './schema.ts';
import type { State } from './state.ts';
import { strict } from './strict-draft.ts';

/** A last-writer-wins register. Of concurrent writes, the same one wins on all replicas. */
export function lww<T>(initial: T): Type<T, T, T> {
  const accepted = like(initial as Plain);
  const start = plainCopy(initial as Plain);
  return {
    bind: (name) => {
      const key = `r${name}`;
      const read = (state: State, item: Item): unknown => {
        const writes = state.writes(item, key);
        const newest = latest(writes);
        if (newest === undefined) return start;
        // Fast path: the newest write nearly always has the field's type.
        if (isValue(newest, accepted)) return newest.value;
        const found = latest(all(writes).filter((write) => isValue(write, accepted)));
        return found === undefined ? start : found.value;
      };
      return {
        read,
        draft: ({ state }, item) => read(state, item),
        assign: (transaction, item, value) =>
          transaction.write(item, key, plainCopy(argument(name || 'an item', value, accepted))),
      };
    },
  };
}

/** A register that holds the highest number ever assigned. Assignments cannot lower it. */
export function max(initial = 0): Type<number, number, number> {
  argument('max: the initial value', initial, finite);
  return {
    bind: (name) => {
      const key = `r${name}`;
      const read = (state: State, item: Item): number => {
        let most = initial;
        for (const write of all(state.writes(item, key))) {
          if (write.isActive && isValue(write, finite) && (write.value as number) > most) {
            most = write.value as number;
          }
        }
        return most;
      };
      return {
        read,
        draft: ({ state }, item) => read(state, item),
        assign(transaction, item, value) {
          const given = argument(name || 'an item', value, finite);
          if (given > read(transaction.state, item)) transaction.write(item, key, given);
        },
      };
    },
  };
}

/** The draft of a {@link counter} inside `change`. */
export interface CounterDraft {
  readonly value: number;
  /** Adds `amount`, which may be negative. Concurrent additions all count. */
  add(amount: number): void;
  /** Resets the counter to `value`. Two concurrent resets to 1 give 1. */
  set(value: number): void;
}

/** A counter that sums concurrent additions. */
export function counter(initial = 0): Type<number, CounterDraft, number> {
  argument('counter: the initial value', initial, finite);
  return {
    bind: (name) => {
      const key = `r${name}`;
      const read = (state: State, item: Item): number =>
        sumOf(all(state.writes(item, key)), initial);
      const assign: Field['assign'] = (transaction, item, value) =>
        transaction.write(item, key, argument(name || 'an item', value, finite));
      return {
        read,
        assign,
        draft: (transaction, item): CounterDraft =>
          strict({
            get value() {
              return read(transaction.state, item);
            },
            add: (amount) =>
              transaction.add(item, key, argument('add: the amount', amount, finite)),
            set: (value) => assign(transaction, item, value),
          }),
      };
    },
  };
}

/** The draft of a {@link multiValue} register inside `change`. */
export interface MultiValueDraft<T> {
  readonly values: readonly T[];
  /** Replaces all current values with `value`. */
  set(value: T): void;
}

/** A multi-value register. It keeps all concurrent writes, and always has at least one value. */
export function multiValue<T>(initial: T): Type<readonly T[], MultiValueDraft<T>, T> {
  const accepted = like(initial as Plain);
  const start = plainCopy(initial as Plain);
  return {
    bind: (name) => {
      const key = `r${name}`;
      const read = (state: State, item: Item, before: unknown): readonly Plain[] => {
        const values = concurrentWrites(state.writes(item, key))
          .filter((write) => isValue(write, accepted))
          .map(({ value }) => value);
        return reuseIfEqual(before, values.length === 0 ? [start] : values);
      };
      const assign: Field['assign'] = (transaction, item, value) => {
        const given = plainCopy(argument(name || 'an item', value, accepted));
        transaction.keep(item, key, given, concurrentWrites(transaction.state.writes(item, key)));
      };
      return {
        read,
        assign,
        draft: (transaction, item): MultiValueDraft<T> =>
          strict({
            get values() {
              return read(transaction.state, item, undefined) as readonly T[];
            },
            set: (value) => assign(transaction, item, value),
          }),
      };
    },
  };
}

/** Returns `before` if it has the same elements as `list`, otherwise `list`, frozen. */
export function reuseIfEqual<T>(before: unknown, list: readonly T[]): readonly T[] {
  const old = before as readonly T[] | undefined;
  const isSame = old?.length === list.length && list.every((each, index) => each === old[index]);
  return isSame ? old : Object.freeze(list);
}

const finite: Validator<number> = /* @__PURE__ */ validator(
  'a finite number',
  Number.isFinite,
  'number',
);

function isValue({ isAddition, value }: Write, { accepts }: Validator): boolean {
  return !isAddition && accepts(value);
}

/** Returns a validator for values of the same type as `initial`. Null allows any plain data. */
function like(initial: Plain): Validator<Plain> {
  argument('the initial value', initial, plain);
  if (initial === null) return plain;
  const type = typeof initial;
  if (type === 'number') return finite;
  if (type !== 'object') {
    return validator(
      type === 'string' ? 'a string' : 'true or false',
      (value) => typeof value === type,
    );
  }
  const isList = Array.isArray(initial);
  return validator(
    `an ${isList ? 'array' : 'object'} of ${plain.words}`,
    (value) =>
      typeof value === 'object' &&
      value !== null &&
      Array.isArray(value) === isList &&
      plain.accepts(value),
  );
}

function sumOf(writes: readonly Write[], initial: number): number {
  const start = writes.findLastIndex((write) => write.isActive && isValue(write, finite));
  let total = 0;
  for (let at = start + 1; at < writes.length; at += 1) {
    const { isActive, isAddition, value } = writes[at] as Write;
    if (isActive && isAddition) total += value as number;
  }
  // Add the start value last, so that replicas with pruned additions get the same float result.
  return total + (start < 0 ? initial : (writes[start]?.value as number));
}

/** Returns the active writes of a multi-value register that no active write supersedes. */
export function concurrentWrites(written: OneOrMany<Write> | undefined): Write[] {
  const writes = all(written).filter(({ replaced }) => replaced);
  const replaced = new Set<number>();
  const found: Write[] = [];
  // Fast path: a write usually supersedes only its predecessor, which needs no set lookup.
  let next: number | undefined;
  for (let at = writes.length - 1; at >= 0; at -= 1) {
    const write = writes[at] as Write;
    const isReplaced = write.event === next || replaced.has(write.event);
    if (!isReplaced && !write.isActive) continue;
    if (!isReplaced) found.push(write);
    const { replaced: those = [] } = write;
    if (those.length === 1 && those[0] === writes[at - 1]?.event) next = those[0];
    else for (const event of those) replaced.add(event);
  }
  return found.reverse();
}
