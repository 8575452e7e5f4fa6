/**
 * A member's view of the named tokens, which follows its state machine. So a change takes effect
 * when the member applies it, and checking a request reads only memory.
 *
 * Each token is one key, `sa/NAME`, whose value is a `TokenRecord` in JSON. A revoked token keeps its
 * record, so that the audit log can name it when it is tried again.
 */
import { Buffer } from 'node:buffer';
import { createHash, timingSafeEqual } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import type { CoordinationMachine } from '@ds/raft/coordination';
import { type Grant, parseGrant } from './grants.ts';
import { SealedIds } from './sealed-ids.ts';
import { idOfToken, TOKENS } from './token-format.ts';

export interface TokenRecord {
  readonly format: 1;
  readonly name: string;
  readonly id: string;
  /** SHA-256 of the token, in hex. The token is 256 random bits, so it needs no slow hash. */
  readonly hash: string;
  /** The key of sealed-ids.ts. */
  readonly sealKey: string;
  readonly grants: readonly string[];
  readonly createdAtMs: number;
  readonly revokedAtMs?: number | undefined;
}

/** One version of a token. A change of its grants replaces this, but keeps `revocation`. */
export interface Token {
  readonly record: TokenRecord;
  readonly version: number;
  /** Empty once it is revoked. */
  readonly grants: readonly Grant[];
  readonly ids: SealedIds;
  /** Aborts when it is revoked, which closes its connections. */
  readonly revocation: AbortController;
}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function hashOf(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}

/** @throws {RangeError | SyntaxError} unless the bytes are a record of a known format */
export function decodeTokenRecord(bytes: Uint8Array): TokenRecord {
  const record = Object(JSON.parse(decoder.decode(bytes))) as TokenRecord;
  const { format, name, id, hash, sealKey, grants } = record;
  const hasTexts =
    Array.isArray(grants) &&
    [name, id, hash, sealKey, ...grants].every((field) => typeof field === 'string');
  if (format === 1 && hasTexts && /^[0-9a-f]{64}$/.test(hash)) return record;
  throw new RangeError('its record is malformed, or of a later release');
}

export class TokenTable {
  /** That of the latest change. Records are replaced but never deleted, so it only rises. */
  version = 0;
  readonly #machine: CoordinationMachine;
  readonly #onProblem: (problem: string) => void;
  readonly #unwatch: () => void;
  #byId = new Map<string, Token>();

  constructor(machine: CoordinationMachine, onProblem: (problem: string) => void) {
    this.#machine = machine;
    this.#onProblem = onProblem;
    this.#unwatch = machine.watch(() => this.#load(), TOKENS);
    this.#load();
  }

  get(id: string): Token | undefined {
    return this.#byId.get(id);
  }

  all(): Token[] {
    return [...this.#byId.values()];
  }

  /** The token whose text this is, even if it is revoked. */
  find(text: string): Token | undefined {
    const token = this.#byId.get(idOfToken(text) ?? '');
    const isSame = (hash: string) => timingSafeEqual(Buffer.from(hash), Buffer.from(hashOf(text)));
    return token && isSame(token.record.hash) ? token : undefined;
  }

  /** The ids of the tokens whose revocation is later than `version`. */
  revokedAfter(version: number): string[] {
    if (version >= this.version) return [];
    const revoked = this.all().filter(({ record }) => record.revokedAtMs !== undefined);
    return revoked.filter((token) => token.version > version).map(({ record }) => record.id);
  }

  close(): void {
    this.#unwatch();
  }

  #load(): void {
    // The end of the restore is another event.
    if (this.#machine.isRestoring) return;
    const former = this.#byId;
    const current = new Map<string, Token>();
    for (const [key, { value, version }] of this.#machine.entries(TOKENS)) {
      this.version = Math.max(this.version, version);
      try {
        const record = decodeTokenRecord(value);
        const known = former.get(record.id);
        current.set(
          record.id,
          known?.version === version ? known : tokenOf(record, version, known),
        );
      } catch (error) {
        const name = decoder.decode(key).slice(TOKENS.length);
        this.#onProblem(`token '${name}' is refused: ${(error as Error).message}`);
      }
    }
    this.#byId = current;
    for (const [id, { revocation }] of former) if (!current.has(id)) revocation.abort();
    for (const { record, revocation } of current.values()) {
      if (record.revokedAtMs !== undefined) revocation.abort();
    }
  }
}

function tokenOf(record: TokenRecord, version: number, known: Token | undefined): Token {
  const revocation = known?.revocation ?? new AbortController();
  // Each connection of the token listens.
  setMaxListeners(0, revocation.signal);
  const grants = record.revokedAtMs === undefined ? record.grants.map(parseGrant) : [];
  return { record, version, grants, revocation, ids: new SealedIds(record.sealKey) };
}
