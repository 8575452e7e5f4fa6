/**
 * Moves one piece from the start of a range (docs/moves.md):
 *
 * 1. Choose where the piece ends. Record in the map that the target is about to hold *garbage*:
 *    records that it does not own, which the next attempt deletes if this one fails.
 * 2. Copy it while the source serves.
 * 3. Freeze it: shrink the source's ownership key, which rejects all calls routed before.
 * 4. Catch up: copy the records that changed since step 2. Then write the target's *seal*, a counter
 *    that proves later that it has the whole piece (loss-detection/evidence.ts).
 * 5. Commit, by one conditional write of the map. The garbage is now the source's.
 * 6. Serve it from the target, then delete it from the source.
 *
 * Memory: one piece. A partition larger than that is streamed, and compared with the target's copy.
 */

import type { Entry, Version } from '@ds/kv';
import {
  type Attachment,
  decodeEnvelope,
  decodeRecord,
  encodeEnvelope,
} from '../format/envelope.ts';
import { compare, compareEnds, EMPTY, type Span } from '../format/keys.ts';
import type { MapRange } from '../format/map.ts';
import { ownershipKey } from '../format/ownership.ts';
import { encodeCounter, SEAL_KEY } from '../loss-detection/evidence.ts';
import { FLAG_KEY, hasFlag, type Shard } from '../shards.ts';
import { type Attempt, removal } from './attempt.ts';
import type { Change } from './batcher.ts';
import { assign, rangeBefore, rangeOf } from './ranges.ts';

/** Bounds the freeze and the memory when records are tiny. */
const MAX_PIECE_RECORDS = 4096;
/** Requests wait while a frozen piece is read, so that read takes larger pages and fewer round trips. */
const FROZEN_PAGE_ENTRIES = 1024;

/** A record as the target holds it. */
interface Copy {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The source's own version of the record, if known. */
  readonly sourceVersion?: Version;
  /** Present unless the copy was read back from the target. */
  readonly attachments?: readonly Attachment[];
}

export class PieceMove {
  readonly attempt: Attempt;
  /** The source's range, which starts with the piece. */
  readonly range: MapRange & Span;
  readonly to: string;
  /** The piece, once its end is chosen. */
  span: Span;
  bytes = 0;
  records = 0;
  frozenMs = 0;
  #source!: Shard;
  #target!: Shard;
  /** Marks the target as having received this piece. Grows from piece to piece. */
  #seal = 0;
  /** The target's range that ends where the piece starts. */
  readonly #neighbour: (MapRange & Span) | undefined;
  /** The id of the target's range after the commit. */
  #id = 0;
  /** Undefined if the piece does not fit in memory. */
  #copies: Copy[] | undefined;

  /** `span` must start a range and lie within it. */
  constructor(attempt: Attempt, span: Span, to: string) {
    this.attempt = attempt;
    this.range = rangeOf(attempt.map, span.start);
    this.span = span;
    this.to = to;
    const before = rangeBefore(attempt.map, span.start);
    this.#neighbour = before?.shard === to ? before : undefined;
  }

  async run(
    pace: (bytes: number) => Promise<void>,
    onServed: (piece: this) => void,
  ): Promise<void> {
    const { attempt, to } = this;
    const { router } = attempt;
    const from = this.range.shard;
    await attempt.use(from);
    await attempt.use(to);
    this.#source = await attempt.call(async () => router.shard(from));
    this.#target = await attempt.call(async () => router.shard(to));
    const entries = await this.cut();
    this.#id = await attempt.prepare({ shard: from }, { shard: to, garbage: this.span });
    this.#seal = attempt.map.epoch;
    await this.copy(entries, pace);
    const frozenAt = router.clock.monotonic();
    await this.freeze();
    await this.catchUp();
    await this.commit();
    await this.serve();
    this.frozenMs = router.clock.monotonic() - frozenAt;
    onServed(this);
    await attempt.settle(to);
    await attempt.settle(from);
  }

  /** Ends the piece at a partition boundary. Returns its entries, if they fit in memory. */
  async cut(): Promise<Entry[] | undefined> {
    const { layout, options } = this.attempt.router;
    const { start } = this.span;
    let entries: Entry[] | undefined = [];
    let bytes = 0;
    for await (const page of this.attempt.pages(this.range.shard, this.span)) {
      for (const entry of page) {
        bytes += entry.key.length + entry.value.length;
        const isFull =
          !entries ||
          entries.length === MAX_PIECE_RECORDS ||
          (entries.length > 0 && bytes > options.pieceBytes);
        if (!isFull) {
          entries!.push(entry);
          continue;
        }
        const end = layout.boundary(entry.key);
        if (compare(end, start) > 0) {
          this.span = { start, end };
          return entries?.filter(({ key }) => compare(key, end) < 0);
        }
        entries = undefined;
      }
    }
    return entries;
  }

  async copy(entries: Entry[] | undefined, pace: (bytes: number) => Promise<void>): Promise<void> {
    const batcher = this.attempt.batcher(this.to);
    const pages = entries ? slices(entries) : this.attempt.pages(this.range.shard, this.span);
    this.#copies = entries && [];
    for await (const page of pages) {
      const changes: Change[] = [];
      let bytes = 0;
      for (const entry of page) {
        const copy = this.encode(entry);
        this.#copies?.push(copy);
        changes.push(...replacement(undefined, copy));
        bytes += entry.key.length + entry.value.length;
      }
      await pace(bytes);
      await batcher.add(changes);
    }
    // The piece will join the target's adjacent range, which gets a new id at the commit. Write the
    // ownership key for that id now, so that the adjacent range stays served even if the mover dies
    // right after the commit.
    if (this.#neighbour) await batcher.add([this.attempt.own(this.#id, this.#neighbour)]);
    await batcher.flush();
  }

  /** The record as the target stores it, with the version that users see. */
  encode(entry: Entry): Copy {
    const record = decodeRecord(this.#source, entry);
    const { key, attachments, storedVersion } = record;
    return { key, value: encodeEnvelope(record), sourceVersion: storedVersion, attachments };
  }

  async freeze(): Promise<void> {
    const { attempt, range, span } = this;
    const ownership =
      compareEnds(span.end, range.end) < 0
        ? attempt.own(range.id, { start: span.end!, end: range.end })
        : attempt.own(range.id, range, 'frozen');
    await attempt.write(range.shard, [ownership]);
  }

  /** Merges the frozen piece with its copy, and writes the differences. */
  async catchUp(): Promise<void> {
    const { attempt, span } = this;
    const batcher = attempt.batcher(this.to);
    const copies = flatten<Copy>(this.#copies ? [this.#copies] : attempt.pages(this.to, span));
    let old = (await copies.next()).value;
    const removeUpTo = async (key: Uint8Array | undefined): Promise<void> => {
      for (; old && compareEnds(old.key, key) < 0; old = (await copies.next()).value) {
        await batcher.add(removal(old));
      }
    };
    for await (const page of attempt.pages(this.range.shard, span, FROZEN_PAGE_ENTRIES)) {
      for (const entry of page) {
        this.records += 1;
        this.bytes += entry.key.length + entry.value.length;
        if (old && compare(old.key, entry.key) < 0) await removeUpTo(entry.key);
        const held = old && compare(old.key, entry.key) === 0 ? old : undefined;
        // Advance first, so that the scan of the target never meets this loop's own writes.
        if (held) old = (await copies.next()).value;
        // The source record still has the version that was copied in step 2. A version is never
        // reused for another value, so the copy is still current.
        if (held?.sourceVersion === entry.version) continue;
        const copy = this.encode(entry);
        if (!held || compare(held.value, copy.value) !== 0) {
          await batcher.add(replacement(held, copy));
        }
      }
    }
    await removeUpTo(undefined);
    await batcher.add(await this.transactionFlag());
    const seal = encodeCounter({ number: this.#target.number, value: this.#seal });
    await batcher.add([{ type: 'put', key: SEAL_KEY, value: seal }]);
    await batcher.flush();
  }

  /** A validation that has read the piece in the source may still be running. */
  async transactionFlag(): Promise<Change[]> {
    const isSet = await this.attempt.call((signal) => hasFlag(this.#source.kv, signal));
    return isSet ? [{ type: 'put', key: FLAG_KEY, value: EMPTY }] : [];
  }

  /** The target's range after the commit: the piece, coalesced with its neighbour. */
  get #grown(): MapRange & Span {
    const { start } = this.#neighbour ?? this.span;
    return { id: this.#id, shard: this.to, start, end: this.span.end };
  }

  async commit(): Promise<void> {
    const { attempt, span, to } = this;
    const { end } = span;
    await attempt.update((map) => {
      const [move, ...later] = map.plan!.moves;
      // A finished move stays, with an empty span, until its end is coalesced.
      const rest = end ? [{ ...move!, start: end! }] : [];
      return {
        ranges: assign(map, this.#grown),
        shards: map.shards.map((each) => (each.id === to ? { ...each, seal: this.#seal } : each)),
        plan: { ...map.plan!, moves: [...rest, ...later] },
        unsettled: attempt.unsettled([{ shard: to }, { shard: this.range.shard, garbage: span }]),
      };
    });
  }

  async serve(): Promise<void> {
    const changes = [this.attempt.own(this.#id, this.#grown)];
    if (this.#neighbour) changes.push({ type: 'delete', key: ownershipKey(this.#neighbour.id) });
    await this.attempt.write(this.to, changes);
  }
}

/**
 * The writes that replace the target's copy of a record, including attachments such as index
 * entries. They may be split across batches. Their order ensures that the stored record always
 * lists every attachment that exists, so a cleanup can find them all.
 */
function replacement(old: Copy | undefined, { key, value, attachments = [] }: Copy): Change[] {
  const changes: Change[] = [];
  for (const was of old ? decodeEnvelope(old.value).attachments : []) {
    const isKept = attachments.some((each) => compare(each.key, was.key) === 0);
    if (!isKept) changes.push({ type: 'delete', key: was.key });
  }
  changes.push({ type: 'put', key, value });
  for (const attachment of attachments) changes.push({ type: 'put', ...attachment });
  return changes;
}

/** Encoding a whole piece in one step would block the event loop. */
function* slices(entries: Entry[]): Generator<Entry[]> {
  for (let at = 0; at < entries.length; at += 256) yield entries.slice(at, at + 256);
}

async function* flatten<T>(
  pages: Iterable<T[]> | AsyncIterable<T[]>,
): AsyncGenerator<T, undefined> {
  for await (const page of pages) for (const item of page) yield item;
}
