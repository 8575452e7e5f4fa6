/** Fields that hold a value. Each kind says what becomes of values that were set at once. */
import { argument, type Validator, validator } from '@ds/internal';
import type { Plain } from '../plain.ts';
import { plainCopy } from '../plain.ts';
import { plain } from '../validators.ts';
import { all, type Item, latest, type OneOrMany, type Write } from './contents.ts';
import type { Field, Type } from './schema.ts';
import type { State } from './state.ts';
import { strict } from './strict-draft.ts';

/** Of two that set it at once one wins, the same in all copies. Others see one or the other. */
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
        // Nearly always the newest is what counts.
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

/** The highest number that anybody has set it to. It never goes down. */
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

/** What `change` hands out for a {@link counter}. */
export interface CounterDraft {
  readonly value: number;
  /** Adds `amount`, or takes it away when it is negative. What others add at once counts, too. */
  add(amount: number): void;
  /** Begins anew from `value`. Two who set it to 1 at once get 1. */
  set(value: number): void;
}

/** A number to which several people add at once. */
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

/** What `change` hands out for {@link multiValue}. */
export interface MultiValueDraft<T> {
  readonly values: readonly T[];
  /** Puts `value` in the place of all values that are there. */
  set(value: T): void;
}

/** Keeps what was set at once side by side, for people to choose: mostly one value, never none. */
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

/** A list as it was before, if it holds the same; else the new one, for good. */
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

/** What may stand where `initial` stands. In the place of null that is any plain data. */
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
  // Added last, so that those who have forgotten the first additions come to the same, to the bit.
  return total + (start < 0 ? initial : (writes[start]?.value as number));
}

/** The writes in force that none of the others in force came after, of those that say so. */
export function concurrentWrites(written: OneOrMany<Write> | undefined): Write[] {
  const writes = all(written).filter(({ replaced }) => replaced);
  const replaced = new Set<number>();
  const found: Write[] = [];
  // Nearly always each came in the place of the one before it: no set is needed for that.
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
