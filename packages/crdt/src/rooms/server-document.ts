/**
 * A document as the server has it: it keeps all fields, and needs to know only one of them.
 *
 * It counts what is done in it, since its bytes do not tell how much memory it takes: a text that
 * repeats itself packs into nothing, and an item of a list, two bytes long, takes a hundred times
 * as many.
 */

import { BASE, Commits } from '../document/commits.ts';
import type { Cooperative } from '../document/cooperative.ts';
import { Document, partsOf } from '../document/document.ts';
import { type Operation, TYPE } from '../document/operation.ts';
import type { DocumentOptions } from '../document/options.ts';
import { prune, pruning, receive, split } from '../document/prune.ts';
import { operationsOf, readSnapshot } from '../document/read-snapshot.ts';
import { readArchive } from '../document/serialize.ts';
import { State } from '../document/state.ts';
import { eachOperation } from '../document/update.ts';
import type { VersionVector } from '../text/update.ts';
import { SERVER } from './document-identity.ts';

/** Of what an operation makes, of a run of text, and of a character: measured in Node 20. */
const OPERATION_BYTES = 250;
const TEXT_BYTES = 60;
const CHARACTER_BYTES = 30;
/** No operation has less than two bytes. */
const MAX_MEMORY_PER_BYTE = 1 + OPERATION_BYTES / 2;

function weightOf({ kind, value }: Operation): number {
  const length = typeof value === 'string' ? value.length : 0;
  return (kind === TYPE ? TEXT_BYTES : OPERATION_BYTES) + CHARACTER_BYTES * length;
}

class MeteredState extends State {
  /** About how much memory it takes. */
  weight = 0;

  override apply(operation: Operation): void {
    this.weight += weightOf(operation);
    super.apply(operation);
  }
}

const metered = (commits: Commits): State => new MeteredState(commits);

export type ServerDocument = Document<{ readonly 'room id': '' }>;

const OPTIONS: DocumentOptions<{ readonly 'room id': '' }> = {
  replica: SERVER,
  schema: { 'room id': '' },
  pruning: { ...pruning, receive: (update, known) => receive(update, known, metered) },
};

/** @throws {CrdtError} for a document that is damaged. */
export function openServerDocument(saved?: Uint8Array): ServerDocument {
  const document = new Document(OPTIONS);
  const commits = new Commits();
  partsOf(document).begin({ commits, state: metered(commits) });
  if (saved !== undefined) readArchive(saved, (update) => void document.apply(update));
  return document;
}

/** Makes the first event of a document that is empty. The server has nothing to undo there. */
export function begin(document: ServerDocument, random: () => number): void {
  const digits = Array.from({ length: 4 }, () => Math.floor(random() * 2 ** 32).toString(36));
  const first = new Document(OPTIONS).change((draft) => {
    draft['room id'] = digits.join('-');
  });
  document.apply(first);
}

/** About how much memory a document takes, but for the bytes of its history. */
export function weightOfAll(document: ServerDocument): number {
  return (partsOf(document).state as MeteredState).weight;
}

/** How many events of each replica are forgotten. */
export function prunedVersion(document: ServerDocument): VersionVector | undefined {
  return partsOf(document).commits.base?.counts;
}

/**
 * Whether an update would take more than `left` bytes of memory. Most cannot, however they are
 * made: only where there is little left, an update is read to find out.
 *
 * @param countOf how many events of each replica are there already
 */
export function exceedsMemory(
  update: Uint8Array,
  left: number,
  countOf: (replica: number) => number,
): boolean {
  if (update.length * MAX_MEMORY_PER_BYTE <= left) return false;
  let bytes = update.length;
  let rest = update;
  if (update[0] === BASE) {
    const based = split(update);
    for (const operation of operationsOf(based.content)) bytes += weightOf(operation);
    rest = based.rest;
  }
  eachOperation(rest, ({ replica, sequence }, operation) => {
    if (sequence >= countOf(replica)) bytes += weightOf(operation);
  });
  return bytes > left;
}

/** So many bytes of history are taken over at once. */
const PIECE_BYTES = 2 ** 13;

/**
 * Forgets what everybody knows who knows `known`. Returns a smaller document that goes on from
 * there; undefined when there was nothing to forget. The old one may be changed meanwhile.
 */
export function* pruneUpTo(
  document: ServerDocument,
  known: VersionVector,
): Cooperative<ServerDocument | undefined> {
  const own = { replica: SERVER, sequence: document.edits };
  const { commits } = partsOf(document);
  if ((yield* prune(commits, new Map([[SERVER, known]]), own)) === 0) return undefined;
  const { content, framed } = split(document.updateSince(new Map(), 1));
  const smaller = openServerDocument();
  partsOf(smaller).begin(yield* readSnapshot(content, framed, metered));
  for (;;) {
    const rest = document.updateSince(smaller.version(), PIECE_BYTES);
    if (rest.length === 0) return smaller;
    smaller.apply(rest);
    yield;
  }
}
