/**
 * Records the calls on a `Kv` of `@ds/kv`, which is typed structurally because it lies in a higher
 * layer. Keys and values are recorded as byte strings: one character per byte, so that string order
 * is byte order and ASCII stays readable.
 */
import { argument, object } from '@ds/internal';
import type { History } from './history.ts';

/** The fields of a store's `Guarantees` that decide what is checked. */
export interface KvGuarantees {
  /** The consistency levels that the store offers. */
  readonly reads: readonly string[];
  /** The acknowledgement levels that the store offers. */
  readonly acks: readonly string[];
  /** The widest scope in which a batch is atomic. */
  readonly atomic: 'store' | 'shard' | 'key';
  /** How the store resolves concurrent writes. */
  readonly conflicts: 'none' | 'last-wins' | 'merge' | 'siblings';
}

/** One operation of a recorded write. */
export interface KvWrite {
  /** A `'check'` only tests its condition. */
  readonly type: 'put' | 'delete' | 'check';
  /** The key, with one character per byte. */
  readonly key: string;
  /** The value of a put, with one character per byte. */
  readonly value?: string | undefined;
  /** The condition on the key's current state. */
  readonly if?: { readonly version: string } | 'exists' | 'absent' | undefined;
  /** The version whose siblings the write supersedes. */
  readonly replaces?: string | undefined;
}

/** The bounds of a recorded `range`, with one character per byte. */
export interface KvBounds {
  /** Exclusive lower bound. */
  readonly gt?: string | undefined;
  /** Inclusive lower bound. */
  readonly gte?: string | undefined;
  /** Exclusive upper bound. */
  readonly lt?: string | undefined;
  /** Inclusive upper bound. */
  readonly lte?: string | undefined;
  /** The prefix that all keys must have. */
  readonly prefix?: string | undefined;
  /** Whether the keys were requested in descending order. */
  readonly reverse?: boolean | undefined;
}

/** A call that {@link recordKv} recorded. */
export type KvInput = {
  /** The keys and versions that fenced the call. */
  readonly fence?: readonly { readonly key: string; readonly version: string }[] | undefined;
  /** Identifies the bookmark that the call carried. */
  readonly session?: number | undefined;
  /** Identifies the `Kv` object that was called. */
  readonly node?: number | undefined;
} & (
  | {
      readonly kind: 'get';
      /** The key, with one character per byte. */
      readonly key: string;
      /** The consistency level of the read. */
      readonly consistency: string;
    }
  | {
      readonly kind: 'range';
      /** The requested key range. */
      readonly bounds: KvBounds;
      /** The consistency level of the read. */
      readonly consistency: string;
    }
  | {
      readonly kind: 'write';
      /** The operations of a batch, or the single put or delete. */
      readonly writes: readonly KvWrite[];
      /** The acknowledgement level of the write. */
      readonly ack: string;
    }
);

/** An entry that a recorded read returned. */
export interface KvEntry {
  /** The key, with one character per byte. */
  readonly key: string;
  /** The value, with one character per byte. */
  readonly value: string;
  /** The version that the store reported. */
  readonly version: string;
  /** The concurrent values, on a store that keeps them. */
  readonly siblings?: readonly string[] | undefined;
}

/** The result of a call that {@link recordKv} recorded. */
export interface KvOutput {
  /** The result of a read; empty for an absent key. */
  readonly entries?: readonly KvEntry[] | undefined;
  /** Whether a range has a further page. */
  readonly more?: boolean | undefined;
  /** The result of a put or batch. */
  readonly version?: string | undefined;
  /** Why a condition or fence rejected the call. */
  readonly error?: 'KV_CONFLICT' | 'KV_FENCED' | undefined;
}

type Method = (...args: never[]) => Promise<unknown>;

/** The part of `Kv` that {@link recordKv} needs. */
export interface RecordableKv {
  /** What the store promises; pass it to {@link checkKv}. */
  readonly guarantees: KvGuarantees;
  /** Recorded as a read. */
  readonly get: Method;
  /** Recorded as a read. */
  readonly range: Method;
  /** Recorded as a write. */
  readonly put: Method;
  /** Recorded as a write. */
  readonly delete: Method;
  /** Recorded as a write. */
  readonly batch: Method;
}

type Data = string | Uint8Array;
type RawWrite = Omit<KvWrite, 'key' | 'value'> & { key: Data; value?: Data | undefined };
interface RawEntry {
  key: Data;
  value: Data;
  version: string;
  siblings?: readonly Data[];
}
interface RawOptions extends Pick<KvWrite, 'if' | 'replaces'> {
  consistency?: string;
  ack?: string;
  bookmark?: object;
  fence?: readonly { key: Data; version: string }[];
  signal?: AbortSignal;
}

const encoder = new TextEncoder();
/** Numbers the stores and bookmarks of each history in order of appearance. */
const identities = new WeakMap<object, Map<object, number>>();

export function byteString(data: Data): string {
  const bytes = typeof data === 'string' ? encoder.encode(data) : data;
  if (!(bytes instanceof Uint8Array)) {
    throw new TypeError(
      `recordKv: keys and values must be strings or bytes, got ${typeof data}; record the plain store and put the view on top`,
    );
  }
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}

function recordEntry({ key, value, version, siblings }: RawEntry): KvEntry {
  return {
    key: byteString(key),
    value: byteString(value),
    version,
    siblings: siblings?.map(byteString),
  };
}

function recordWrite({ type, key, value, if: condition, replaces }: RawWrite): KvWrite {
  const text = type === 'put' ? byteString(value!) : undefined;
  return { type, key: byteString(key), value: text, if: condition, replaces };
}

/** Rule 3 of the port: among a store's errors, only `KV_UNCERTAIN` leaves the outcome open. */
function hadNoEffect(error: unknown, code: unknown, signal: AbortSignal | undefined): boolean {
  if (typeof code === 'string' && code.startsWith('KV_')) return code !== 'KV_UNCERTAIN';
  const isAbort = signal?.aborted === true && error === signal.reason;
  return isAbort || error instanceof TypeError || error instanceof RangeError;
}

/**
 * Returns a `Kv` that forwards to `kv` and records its reads and writes in `history`, for
 * `checkKv`. Watches are not recorded. Calls that carry the same `Bookmark` object form a session.
 */
export function recordKv<Kv extends RecordableKv>(
  kv: Kv,
  history: History<KvInput, KvOutput>,
  process?: string | number,
): Kv {
  argument('recordKv: the store', kv, object<Kv>('a Kv', 'get', 'range', 'put', 'delete', 'batch'));
  argument('recordKv: the history', history, object<typeof history>('a History', 'call'));
  const ids = identities.getOrInsertComputed(history, () => new Map<object, number>());
  const idOf = (subject: object): number => {
    if (!ids.has(subject)) ids.set(subject, ids.size);
    return ids.get(subject)!;
  };

  async function record<Result>(
    method: Exclude<keyof RecordableKv, 'guarantees'>,
    args: unknown[],
    options: RawOptions | undefined,
    describe: () => KvInput,
    toOutput: (result: Result) => KvOutput,
  ): Promise<Result> {
    const input = {
      ...describe(),
      fence: options?.fence?.map(({ key, version }) => ({ key: byteString(key), version })),
      session: options?.bookmark && idOf(options.bookmark),
      node: idOf(kv),
    };
    const call = history.call(input, process);
    let result: Result;
    try {
      result = (await kv[method](...([...args, options] as never[]))) as Result;
    } catch (error) {
      const { code } = Object(error) as { code?: unknown };
      if (code === 'KV_CONFLICT' || code === 'KV_FENCED') call.returned({ error: code });
      else if (input.kind !== 'write' || hadNoEffect(error, code, options?.signal))
        call.hadNoEffect();
      throw error;
    }
    call.returned(toOutput(result));
    return result;
  }

  const level = (options?: RawOptions): string => options?.consistency ?? kv.guarantees.reads[0]!;
  const write = (
    method: 'put' | 'delete' | 'batch',
    args: unknown[],
    writes: readonly RawWrite[],
    options: RawOptions | undefined,
  ): Promise<string | undefined> =>
    record<string | undefined>(
      method,
      args,
      options,
      () => ({
        kind: 'write',
        writes: writes.map(recordWrite),
        ack: options?.ack ?? kv.guarantees.acks[0]!,
      }),
      (version) => ({ version }),
    );

  const recorded: Record<PropertyKey, unknown> = {
    get: (key: Data, options?: RawOptions) =>
      record<RawEntry | undefined>(
        'get',
        [key],
        options,
        () => ({ kind: 'get', key: byteString(key), consistency: level(options) }),
        (entry) => ({ entries: entry === undefined ? [] : [recordEntry(entry)] }),
      ),
    range: (bounds: Record<string, unknown> = {}, options?: RawOptions) =>
      record<{ entries: RawEntry[]; more: boolean }>(
        'range',
        [bounds],
        options,
        () => {
          const [gt, gte, lt, lte, prefix] = ['gt', 'gte', 'lt', 'lte', 'prefix'].map((name) =>
            bounds[name] === undefined ? undefined : byteString(bounds[name] as Data),
          );
          const reverse = Reflect.get(bounds, 'reverse') === true;
          return {
            kind: 'range',
            bounds: { gt, gte, lt, lte, prefix, reverse },
            consistency: level(options),
          };
        },
        ({ entries, more }) => ({ entries: entries.map(recordEntry), more }),
      ),
    put: (key: Data, value: Data, options?: RawOptions) =>
      write('put', [key, value], [{ ...options, type: 'put', key, value }], options),
    delete: (key: Data, options?: RawOptions) =>
      write('delete', [key], [{ ...options, type: 'delete', key }], options),
    batch: (writes: readonly RawWrite[], options?: RawOptions) =>
      write('batch', [writes], writes, options),
  };
  return new Proxy(kv, {
    get(target, name) {
      if (Object.hasOwn(recorded, name)) return recorded[name];
      const member: unknown = Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
