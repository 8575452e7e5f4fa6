/** What the nodes say to one another. */
import { arrayOf, integer, name, number, text, type Validator, validator } from '@ds/internal';

/** What an invalidation concerns: one key, or all that have a tag, or that begin alike. */
export interface Scope {
  readonly by: 'key' | 'tag' | 'prefix';
  readonly text: string;
}

/** How long a value may be kept, from when this was sent: null is for ever, 0 not at all. */
export type KeepMs = number | null;

export interface Shared {
  /** Absent when the loader has found nothing: `undefined` does not travel. */
  readonly value?: unknown;
  readonly keepMs: KeepMs;
  readonly tags: readonly string[];
}

export type ClusterRequest =
  /** What is the value of `key`? `version` is the one that the asker has, or 0. */
  | {
      readonly type: 'ask';
      /** Drawn when the asker starts: what it held before, it holds no longer. */
      readonly life: number;
      readonly id: number;
      readonly key: string;
      readonly version: number;
    }
  /** The asker was told to load, and has. */
  | ({ readonly type: 'fill'; readonly key: string; readonly token: number } & Shared)
  /** The asker was told to load, and could not. */
  | { readonly type: 'fail'; readonly key: string; readonly token: number }
  /** The asker is there, and is loading these: keys and tokens. */
  | {
      readonly type: 'renew';
      readonly lease: number;
      readonly loads: readonly (readonly [key: string, token: number])[];
    }
  /** The asker is leaving, and serves nothing any more. */
  | { readonly type: 'leave'; readonly lease: number }
  /** To an owner: see to it that nobody serves this any more. The asker goes by view `epoch`. */
  | {
      readonly type: 'invalidate';
      readonly id: number;
      readonly epoch: number;
      readonly scope: Scope;
    }
  /** There is a new value: whoever had the old one may want it. */
  | { readonly type: 'offer'; readonly key: string }
  /** From an owner: serve this no more. */
  | { readonly type: 'recall'; readonly scope: Scope };

export type ClusterResponse =
  | ({ readonly type: 'value'; readonly lease: number; readonly version: number } & Shared)
  /** The asker's version is the latest. */
  | { readonly type: 'same'; readonly lease: number; readonly keepMs: KeepMs }
  /** The asker is to load the value, and to tell. */
  | { readonly type: 'load'; readonly lease: number; readonly token: number }
  /** Not yet: ask again. */
  | { readonly type: 'again'; readonly lease: number }
  /** This node does not own the key, or cannot speak for it yet. */
  | { readonly type: 'refused' }
  | { readonly type: 'done' };

const id: Validator<number> = integer(0);
const keepMs: Validator<KeepMs> = validator('a time in ms, or null', (value) => {
  return value === null || number(0).accepts(value);
});
const scope: Validator<Scope> = validator('a scope', (value) => {
  const { by, text: what } = (value ?? {}) as Partial<Scope>;
  return (by === 'key' || by === 'tag' || by === 'prefix') && typeof what === 'string';
});
const value: Validator = validator('anything', () => true);
const tags = arrayOf(text);
const loads = arrayOf<readonly [string, number]>(
  validator('a key and its token', (pair) => {
    return Array.isArray(pair) && typeof pair[0] === 'string' && id.accepts(pair[1]);
  }),
);
const shared = { value, keepMs, tags };

type Shape = Readonly<Record<string, Validator>>;

const REQUESTS: Readonly<Record<ClusterRequest['type'], Shape>> = {
  ask: { life: id, id, key: text, version: id },
  fill: { key: text, token: id, ...shared },
  fail: { key: text, token: id },
  renew: { lease: id, loads },
  leave: { lease: id },
  invalidate: { id, epoch: id, scope },
  offer: { key: text },
  recall: { scope },
};

const RESPONSES: Readonly<Record<ClusterResponse['type'], Shape>> = {
  value: { lease: id, version: id, ...shared },
  same: { lease: id, keepMs },
  load: { lease: id, token: id },
  again: { lease: id },
  refused: {},
  done: {},
};

export function decodeRequest(plain: unknown): ClusterRequest {
  return decode(plain, REQUESTS) as ClusterRequest;
}

export function decodeResponse(plain: unknown): ClusterResponse {
  return decode(plain, RESPONSES) as ClusterResponse;
}

function decode(plain: unknown, shapes: Readonly<Record<string, Shape>>): unknown {
  const message = (plain ?? {}) as Readonly<Record<string, unknown>>;
  const type = name.accepts(message.type) ? (message.type as string) : '';
  const shape = Object.hasOwn(shapes, type) ? shapes[type]! : undefined;
  if (shape === undefined) throw new TypeError('a message of no known type');
  for (const field in shape) {
    if (!shape[field]!.accepts(message[field])) {
      throw new TypeError(`${type}: ${field} has to be ${shape[field]!.words}`);
    }
  }
  return message;
}
