/**
 * Checks the requests of a client whose token has limited rights. Clients coordinate their own
 * transactions, so nothing that they send is trusted. The member that a client is connected to runs
 * this before it serves or relays a request, so a relayed request has no further rights.
 *
 * - A key or range must lie within a granted prefix.
 * - Index entries reveal and name records. So they need a grant of the index's whole prefix, and so
 *   does a write of a record that has entries in a global index.
 * - A page of the change log keeps its length, but the changes of other keys are blanked. A feed
 *   whose prefix has no readable key is denied, because it would stay silent.
 * - A transaction's id contains the id of the token. Nobody else can resolve or forget its parts.
 * - The id of a Raft session derives from a log index, and is easy to guess. Whoever used another client's session
 *   could read its outcomes or suppress its next batch. So the client sees only sealed ids.
 * - An append to the outbox needs the grant of its stream, because a member will relay it.
 * - A snapshot holds back every writer, so it needs the grant to read the whole store. The ids of its
 *   pins are signed, so that no other token can release them.
 * - A prepared part must be recoverable by the janitors, or it would hold its locks forever.
 *
 * Invariant: a kind of request, operation or key that is not named here is denied.
 */
import { byteString, show, showKey } from '@ds/internal';
import { MAX_ORDER_KEY_BYTES } from '../coordinator/appends.ts';
import { isReserved } from '../coordinator/committed-reader.ts';
import type { Router } from '../coordinator/router.ts';
import { Decoder, decode, encode, NOTHING, textOf, utf8 } from '../format/codec.ts';
import type { IndexConfig } from '../format/config.ts';
import { writeChange } from '../format/items.ts';
import { bytesOf, contains, type Key, SPACE, type Span, spanOf } from '../format/keys.ts';
import {
  type Description,
  denied,
  type Reply,
  type RequestKind,
  readChangePage,
  readReadRequest,
} from '../format/messages.ts';
import {
  BYPASS_CLAIMS,
  type Commit,
  type Mutation,
  type Operation,
  readCommit,
  readOperation,
  writeOperation,
} from '../format/operations.ts';
import { ONCE_PREFIX, streamOfPayload } from '../format/outbox.ts';
import { decodePins, decodeSnapshotRequest, encodeJson } from '../format/snapshots.ts';
import { entryPrefix, recordPrefix } from '../indexes/entries.ts';

/** What one token may do in one store. */
export interface StoreRights {
  /** The token's id: seven digits in base 36. */
  readonly owner: string;
  /** Prefixes of users' keys, with one code unit per byte. `read` includes `write`. */
  readonly read: readonly string[];
  readonly write: readonly string[];
  /** A permutation of ids that only members know. Each `scope` has its own. */
  seal(scope: string, id: number): number;
  unseal(scope: string, sealed: number): number;
  /** For a stream of the journal. */
  mayWriteStream(stream: string): boolean;
  /** Whether it may write a queue or topic of this name. */
  mayAppendTo(name: string): boolean;
  /** Whether it may record that the work with this name is done (`onceKey`). */
  mayComplete(name: string): boolean;
  /** Records that the token tried `action`, and returns the message for the client. */
  deny(action: string): string;
}

type Access = 'read' | 'write';
type Send = (body: Uint8Array) => Promise<Reply>;

/** The request exceeds the client's rights. Its message is the action, such as `read "k"`. */
class Excess extends Error {
  position: number | undefined;
}

/** Seven digits of time, the owner, ten random digits, and a serial number (router.ts). */
const OWNED_ID = /^[0-9a-z]{7}([0-9a-z]{7})[0-9a-z]{10}_[0-9a-z]{1,11}$/;
/** No configuration has this epoch, so the shard answers a commit that names it with `'stale'`. */
const NO_EPOCH = 2 ** 47;
/** How far a version may be above the highest that this member has seen on any shard. */
const VERSION_SLACK = 2 ** 16;
const BLANK = { timeMs: 0, key: '', stored: NOTHING };

export class ClientGuard {
  readonly #router: Router;
  #maxVersion = VERSION_SLACK;

  constructor(router: Router) {
    this.#router = router;
  }

  /** Passes the request to `send` if `rights` allow it. Never rejects. */
  async serve(
    rights: StoreRights,
    shard: number,
    kind: RequestKind,
    body: Uint8Array,
    send: Send,
  ): Promise<Reply> {
    try {
      if (rights.read.length === 0) throw new Excess('use anything');
      if (this.#router.isRemoved(shard)) return retry(`this member knows no shard ${shard}`);
      return await this.#serve(rights, shard, kind, body, send);
    } catch (error) {
      const action = error instanceof Excess ? error.message : `send a malformed '${kind}'`;
      const message = rights.deny(`${action} in store '${this.#router.name}'`);
      return denied({ message, position: error instanceof Excess ? error.position : undefined });
    }
  }

  async #serve(
    rights: StoreRights,
    shard: number,
    kind: RequestKind,
    body: Uint8Array,
    send: Send,
  ): Promise<Reply> {
    switch (kind) {
      case 'apply':
        return this.#apply(rights, shard, body, send);
      case 'read': {
        const { targets } = decode(readReadRequest, body);
        for (const target of targets) this.checkTarget(rights, 'read', target);
        return send(body);
      }
      case 'validate':
      case 'claim': {
        const commit = decode(readCommit, body);
        if (kind === 'claim' && commit.claim <= BYPASS_CLAIMS) throw new Excess('claim no id');
        this.checkCommit(rights, commit, false);
        return send(body);
      }
      case 'session':
        return mapped(await send(body), (result) => {
          const sealed = rights.seal(this.#scopeOf(shard), new Decoder(result).integer());
          return encode((out) => out.integer(sealed), undefined);
        });
      case 'changes':
        checkFeedPrefix(rights, body);
        return mapped(await send(body), (page) => this.visibleChanges(rights, page));
      case 'snapshot':
        this.checkTarget(rights, 'read', spanOf(SPACE.data));
        this.checkOwner(rights, decodeSnapshotRequest(body).id);
        return mapped(await send(body), (result) => {
          const snapshot = decodePins(result);
          const pins = snapshot.pins.map((pin) => ({ ...pin, id: signed(rights, pin.id) }));
          return encodeJson({ ...snapshot, pins });
        });
      case 'read-pinned': {
        this.checkTarget(rights, 'read', spanOf(SPACE.data));
        const input = new Decoder(body);
        const id = verified(rights, input.key());
        return send(
          encode((out) => {
            out.key(id);
            out.bytes(input.bytes(input.remaining));
          }, undefined),
        );
      }
      case 'unpin':
        return send(utf8(verified(rights, textOf(body))));
      // The id of a claim is random, and claims only schedule.
      case 'release':
      case 'describe':
        return send(body);
      default:
        throw new Excess(`send '${kind}'`);
    }
  }

  async #apply(rights: StoreRights, shard: number, body: Uint8Array, send: Send): Promise<Reply> {
    const input = new Decoder(body);
    const session = rights.unseal(this.#scopeOf(shard), input.integer());
    const [sequence, acknowledged] = [input.integer(), input.integer()];
    input.byte();
    const batch = input.bytes(input.remaining);
    const operations = decode((all) => all.list((each) => readOperation(each, false)), batch);
    let isChanged = false;
    let version = 0;
    for (let position = 0; position < operations.length; position += 1) {
      const operation = operations[position]!;
      try {
        if (operation.type === 'commit' && this.#isOutdated(operation)) {
          operations[position] = { ...operation, indexEpoch: NO_EPOCH };
          isChanged = true;
        } else this.#checkOperation(rights, shard, operation);
      } catch (error) {
        if (error instanceof Excess) error.position = position;
        throw error;
      }
      if (operation.type === 'resolve' && operation.resolution.status === 'committed') {
        version = Math.max(version, operation.resolution.version);
      }
    }
    if (version > this.#maxVersion) {
      const haveAllAnswered = await this.#refreshMaxVersion();
      if (version > this.#maxVersion) {
        if (haveAllAnswered) throw new Excess('commit with a version that no shard has issued');
        return retry('a shard of the transaction did not answer');
      }
    }
    return send(
      encode((out) => {
        for (const number of [session, sequence, acknowledged]) out.integer(number);
        out.byte(0);
        if (isChanged) out.list(operations, writeOperation);
        else out.bytes(batch);
      }, undefined),
    );
  }

  /**
   * Whether the commit was planned with other indexes or shards than this member knows, so that it
   * cannot be checked. Either side may be behind, and the coordinator will plan it again.
   */
  #isOutdated({ indexEpoch, transaction }: Commit): boolean {
    const router = this.#router;
    if (indexEpoch !== 0 && indexEpoch !== router.config.indexEpoch) return true;
    return transaction?.participants.some((shard) => router.isRemoved(shard)) === true;
  }

  #checkOperation(rights: StoreRights, shard: number, operation: Operation): void {
    switch (operation.type) {
      case 'commit': {
        const { transaction } = operation;
        if (transaction) this.checkOwner(rights, transaction.id);
        if (transaction && transaction.participants[transaction.part] !== shard) {
          throw new Excess('prepare a part on another shard than it names');
        }
        this.checkCommit(rights, operation, true);
        return;
      }
      case 'resolve':
      case 'inquire':
      case 'forget':
        this.checkOwner(rights, operation.id);
        return;
      default:
        throw new Excess(`send '${operation.type}'`);
    }
  }

  checkOwner({ owner }: StoreRights, id: string): void {
    if (OWNED_ID.exec(id)?.[1] !== owner) throw new Excess("touch another token's transaction");
  }

  /** @param hasValues false for a claim, which may omit them */
  checkCommit(rights: StoreRights, commit: Commit, hasValues: boolean): void {
    // A client finishes legacy transactions through keys that belong to no prefix.
    if (commit.isLegacy) this.checkTarget(rights, 'write', spanOf(SPACE.data));
    for (const { key } of commit.checks) this.checkTarget(rights, 'read', key);
    for (const span of commit.spans) this.checkTarget(rights, 'read', span);
    for (const write of commit.writes) {
      if (write.type === 'append') this.checkAppend(rights, write, hasValues);
      else if (!isExpiry(commit, write)) this.#checkWrite(rights, write, hasValues);
    }
  }

  /** Its key is only locked. That must not be the order key of another queue or topic. */
  checkAppend(rights: StoreRights, { key, value }: Mutation, hasValue: boolean): void {
    const stream = hasValue ? streamOfPayload(value) : undefined;
    if (stream !== undefined && !rights.mayWriteStream(stream)) {
      throw new Excess(`append to the stream ${show(stream)}`);
    }
    const anchor = key.slice(1);
    // Without an order key, it is that of the first write or a new transaction id (appends.ts).
    const nul = anchor.lastIndexOf('\0');
    if (nul < 0 || isOnce(rights, anchor)) return;
    const named = textOf(bytesOf(anchor, nul + 1));
    // A long order key is cut off, possibly within the name.
    const isCut = anchor.length > MAX_ORDER_KEY_BYTES;
    if (isCut || hasKey(rights.write, anchor) || rights.mayAppendTo(named)) return;
    throw new Excess(`order the jobs or messages of ${show(named)}`);
  }

  #checkWrite(rights: StoreRights, { type, key, value }: Mutation, hasValue: boolean): void {
    if (isOnce(rights, key)) return;
    this.checkTarget(rights, 'write', key);
    if (rights.write.includes('')) return;
    if (key[0] === SPACE.globalIndex) {
      const records = recordPrefix(this.#indexOf(key)!);
      const namesRecord = (SPACE.data + byteString(value)).startsWith(records);
      if (!hasValue || (namesRecord && (type === 'put' || type === 'unlink'))) return;
      throw new Excess('write a malformed index entry');
    }
    if (type === 'legacy-intent' || isReserved(key)) throw new Excess('write a reserved key');
    for (const index of this.#router.config.indexes) {
      const isCovered = index.scope === 'global' && key.startsWith(recordPrefix(index));
      if (isCovered && !hasKey(rights.write, recordPrefix(index))) throw needs('write', index);
    }
  }

  checkTarget(rights: StoreRights, access: Access, target: Key | Span): void {
    const prefixes = rights[access];
    const isKey = typeof target === 'string';
    const first = isKey ? target : target.lower;
    if (isKey && first.startsWith(ONCE_PREFIX)) {
      if (isOnce(rights, first)) return;
      // The writer of a store must not mark the jobs of a foreign queue as completed.
      if (access === 'write') throw new Excess('complete the job of another queue');
    }
    if (first[0] === SPACE.data) {
      if (isKey ? hasKey(prefixes, first) : hasSpan(prefixes, target)) return;
      const shown = showKey(bytesOf(first, 1));
      throw new Excess(`${access} ${isKey ? shown : `the range from ${shown}`}`);
    }
    if (first[0] !== SPACE.globalIndex && first[0] !== SPACE.localIndex) {
      throw new Excess(`${access} an internal key`);
    }
    if (prefixes.includes('')) return;
    const index = this.#indexOf(first);
    if (index === undefined || (!isKey && target.upper > spanOf(entryPrefix(index)).upper)) {
      throw new Excess(`${access} the entries of an unknown index`);
    }
    if (!hasKey(prefixes, recordPrefix(index))) throw needs(access, index);
  }

  visibleChanges({ read }: StoreRights, page: Uint8Array): Uint8Array {
    if (read.includes('')) return page;
    const { logStart, logEnd, feedEpoch, creationEpoch, changes } = decode(readChangePage, page);
    const visible = changes.map((change) => {
      const { key } = change;
      return key === SPACE.config || (key[0] === SPACE.data && hasKey(read, key)) ? change : BLANK;
    });
    return encode((out) => {
      for (const number of [logStart, logEnd, feedEpoch, creationEpoch]) out.integer(number);
      out.list(visible, writeChange);
    }, undefined);
  }

  /**
   * A resolution raises its shard's sequence number to its version, so an invented one could use up
   * the versions of the whole store. Resolves with whether every shard has answered.
   */
  async #refreshMaxVersion(): Promise<boolean> {
    const router = this.#router;
    const replies = await Promise.all(
      Array.from({ length: router.config.layout.shards }, (_, shard) =>
        router.route(shard).link.attempt('describe', Uint8Array.of(1), true),
      ),
    );
    const answered = replies.filter(({ status }) => status === 'ok');
    for (const { body } of answered) {
      const { sequence } = JSON.parse(textOf(body)) as Description;
      this.#maxVersion = Math.max(this.#maxVersion, sequence + VERSION_SLACK);
    }
    return answered.length === replies.length;
  }

  #indexOf(entry: Key): IndexConfig | undefined {
    return this.#router.config.indexes.find((index) => entry.startsWith(entryPrefix(index)));
  }

  #scopeOf(shard: number): string {
    return `${this.#router.storeId}/${shard}`;
  }
}

/** @param body a request for changes, which ends with the feed's prefix (change-feed.ts) */
function checkFeedPrefix({ read }: StoreRights, body: Uint8Array): void {
  const input = new Decoder(body);
  // Skips the offset, the two limits and the flag.
  for (let field = 0; field < 3; field += 1) input.integer();
  input.byte();
  const bytes = input.bytes(input.remaining);
  const prefix = byteString(bytes);
  if (read.some((granted) => granted.startsWith(prefix) || prefix.startsWith(granted))) return;
  throw new Excess(`read the changes under ${showKey(bytes)}`);
}

function isOnce(rights: StoreRights, key: Key): boolean {
  return (
    key.startsWith(ONCE_PREFIX) && rights.mayComplete(textOf(bytesOf(key, ONCE_PREFIX.length)))
  );
}

function signed(rights: StoreRights, pin: string): string {
  return `${pin}.${rights.seal(`pin ${pin}`, 1)}`;
}

function verified(rights: StoreRights, text: string): string {
  const pin = text.slice(0, text.lastIndexOf('.'));
  if (signed(rights, pin) !== text) throw new Excess("use another token's snapshot");
  return pin;
}

/** A reader deletes an expired key that it meets. The check makes that harmless. */
function isExpiry({ checks, indexEpoch }: Commit, { type, key }: Mutation): boolean {
  if (type !== 'delete' || indexEpoch !== 0 || checks.length !== 1) return false;
  return checks[0]!.type === 'overdue' && checks[0]!.key === key;
}

/** @param key a data key, or the start of some */
function hasKey(prefixes: readonly string[], key: Key): boolean {
  for (const prefix of prefixes) if (key.startsWith(prefix, 1)) return true;
  return false;
}

function hasSpan(prefixes: readonly string[], { lower, upper }: Span): boolean {
  return prefixes.some((prefix) => {
    const granted = spanOf(SPACE.data + prefix);
    return contains(granted, lower) && upper <= granted.upper;
  });
}

function needs(access: Access, { name, prefix }: IndexConfig): Excess {
  return new Excess(
    `${access} all keys under ${JSON.stringify(prefix)}, as index '${name}' needs,`,
  );
}

function mapped(reply: Reply, change: (body: Uint8Array) => Uint8Array): Reply {
  return reply.status === 'ok' ? { ...reply, body: change(reply.body) } : reply;
}

function retry(cause: string): Reply {
  return { status: 'redirect', leader: null, body: utf8(cause) };
}
