/**
 * The replicas through which the application reads and changes a loaded room, whose own document has
 * only the history (server-document.ts). Each is created on first use, and kept for the last schema.
 *
 * Cost: a replica is built once. Later reads apply only the events that have arrived since.
 */
import { type Document, partsOf } from '../document/api/document.ts';
import type { DocumentSchema } from '../document/api/options.ts';
import { updateFor } from '../document/changes/update.ts';
import type { ValueOf } from '../document/fields/schema.ts';
import { exceeds, type VersionVector } from '../sync/version-vector.ts';
import type { RoomLog } from './room-log.ts';
import { prunedVersion, replicaBefore, replicaOf } from './server-document.ts';

/** The part of a room that was durable at some moment. */
export interface DurableVersion {
  readonly version: VersionVector;
  /** The version includes this many of the room's first events, in their order of arrival. */
  readonly prefix: number;
}

/** Makes one server-side change on a replica of a room, and returns its update. */
export type RoomEdit<S extends DocumentSchema> = (document: Document<S>) => Uint8Array;

interface View {
  readonly schema: DocumentSchema;
  /** A `Document` with that schema. */
  readonly document: unknown;
  /** It has this many of the room's first events, so the search for new ones starts there. */
  prefix: number;
}

export class RoomViews {
  readonly #log: RoomLog;
  readonly #random: () => number;
  /** Has all of the room's events, and makes the server-side changes. */
  #latest: View | undefined;
  /** Whether that replica has a change which the journal may yet reject. */
  #isTentative = false;
  /** The replica that is read meanwhile. */
  #spare: View | undefined;
  /** Has only durable events. */
  #saved: View | undefined;
  /** The id for the next replica, if that of a discarded one can be used again. */
  #freeReplica: number | undefined;

  constructor(log: RoomLog, random: () => number) {
    this.#log = log;
    this.#random = random;
  }

  /** Returns a replica with all of the room's events, including those that are being written. */
  latest<S extends DocumentSchema>(schema: S): Document<S> {
    if (this.#isTentative) {
      if (this.#spare?.schema !== schema) this.#spare = this.#newView(schema);
      return this.#catchUp(this.#spare);
    }

    if (this.#latest?.schema !== schema) {
      this.#latest = this.#newView(schema, this.#freeReplica);
      this.#freeReplica = undefined;
    }
    return this.#catchUp(this.#latest);
  }

  /** Returns the content at a durable version. */
  savedValue<S extends DocumentSchema>(schema: S, { version, prefix }: DurableVersion): ValueOf<S> {
    const source = this.#log.document;
    if (this.#saved?.schema !== schema) {
      // While nothing is being written, an existing replica saves the memory of a second one.
      if (this.#latest?.schema === schema && !exceeds(source.version(prefix), version)) {
        return this.latest(schema).value;
      }
      this.#saved = { schema, ...replicaBefore(source, version, schema) };
    }

    const view = this.#saved;
    const document = view.document as Document<S>;
    const known = document.version();
    if (exceeds(version, known)) {
      // The room no longer has this version, but a replica from before the pruning does.
      const pruned = prunedVersion(source);
      if (pruned && exceeds(pruned, version)) return this.latest(schema).at(version);

      const bounds = { until: version, after: view.prefix };
      document.apply(updateFor(partsOf(source).commits, known, bounds));
      view.prefix = prefix;
    }
    // A replica cannot go back, so a reader that another one has overtaken replays the history.
    return exceeds(known, version) ? document.at(version) : document.value;
  }

  /** Keeps readers from the latest replica while `commit` decides on the change that it holds. */
  async whileTentative(commit: () => Promise<void>): Promise<void> {
    this.#isTentative = true;
    try {
      await commit();
    } catch (error) {
      this.discardLatest();
      throw error;
    } finally {
      this.#isTentative = false;
    }
  }

  /**
   * Drops the latest replica, because it has events that the room lacks.
   * @param freeReplica its id, if those events can never reach the room
   */
  discardLatest(freeReplica?: number): void {
    this.#latest = undefined;
    this.#freeReplica = freeReplica;
  }

  #newView(schema: DocumentSchema, replica?: number): View {
    const { document, events } = this.#log;
    return { schema, document: replicaOf(document, schema, this.#random, replica), prefix: events };
  }

  #catchUp<S extends DocumentSchema>(view: View): Document<S> {
    const document = view.document as Document<S>;
    const { document: source, events } = this.#log;
    if (view.prefix === events) return document;

    const update = source.updateSince(document.version(), undefined, view.prefix);
    if (update.length > 0) document.apply(update);
    view.prefix = events;
    return document;
  }
}
