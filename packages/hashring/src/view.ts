/**
 * The base of all placements: the membership at one epoch, and the mapping from keys to nodes.
 *
 * A placement implements {@link View.locate}: the owner of a position with some nodes excluded.
 * Preference lists, migration plans and balancers are built on that alone.
 *
 * Invariants: a view is immutable. A key's owner depends only on the nodes and settings, never on
 * the epoch or the order of the nodes.
 */
import {
  checkOptions,
  validator as kindOf,
  type RequiredValidator,
  required,
  type Validator,
} from '@ds/internal';
import { type Key, SEED } from './hash/key.ts';
import { type GivenNode, NODES, type Node, readNodes } from './nodes.ts';

/** A key's owner, and the epoch of the view that named it. A greater epoch is newer. */
export interface Owner {
  /** The owner's id. */
  readonly node: string;
  /** The epoch of the view. */
  readonly epoch: number;
}

/** The options of every placement. */
export interface ViewOptions {
  /** Must increase with every change. Issued by the authority on membership. */
  readonly epoch: number;
  /** Names, or `{ id, weight, zone }`, in any order. */
  readonly nodes: readonly GivenNode[];
  /**
   * The hash seed, below 2^32. If it is secret, outsiders cannot predict a key's node.
   *
   * @default 0
   */
  readonly seed?: number;
  /** The class name. It rejects the serialized options of another kind of view. */
  readonly kind?: string;
}

/** Whether the node with this index is excluded. */
export type IsOut = (node: number) => boolean;

export const EPOCH: RequiredValidator<number> = /* @__PURE__ */ required(
  /* @__PURE__ */ kindOf(
    'an integer of at least 0',
    (value) => Number.isSafeInteger(value) && (value as number) >= 0,
    'number',
  ),
);

/**
 * An immutable placement of keys on nodes. Its own properties are its options, so send or store
 * `JSON.stringify(view)`, and restore it with the same class: `new HashRing(JSON.parse(text))`.
 */
export abstract class View implements ViewOptions {
  declare readonly kind: string;
  declare readonly seed: number;
  declare readonly epoch: number;
  /** Sorted by id. A node's index is its position in this array. */
  declare readonly nodes: readonly Node[];
  readonly #owners: readonly Owner[];

  protected constructor(kind: string, options: ViewOptions, fields: object, defaults: object) {
    const { nodes, ...others } = checkOptions<ViewOptions>(kind, options, {
      epoch: EPOCH,
      nodes: NODES,
      seed: SEED,
      kind: kindOf(kind, (value) => value === kind),
      ...fields,
    });
    Object.assign(this, {
      kind,
      seed: 0,
      ...defaults,
      ...(JSON.parse(JSON.stringify(others)) as object),
      nodes: readNodes(kind, nodes),
    });
    this.#owners = this.nodes.map(({ id }) => Object.freeze({ node: id, epoch: this.epoch }));
  }

  /** Returns the owner of `key`. To pass it as a function, write `(key) => view.ownerOf(key)`. */
  ownerOf(key: Key): Owner {
    return this.#owners[this.locate(this.positionOf(key))]!;
  }

  /**
   * Returns the key's position (its hash, slot or range index), which fully determines its nodes.
   */
  abstract positionOf(key: Key): number;

  /**
   * @internal Returns the index of the node that owns `position`, skipping excluded nodes, or -1.
   */
  abstract locate(position: number, isOut?: IsOut): number;

  /**
   * @internal The positions or keys at which the owner may change. If absent, it may change at any.
   */
  borders?(): Iterable<number | string>;

  /** @internal The table options that the next view, with these nodes, inherits. */
  carryOver?(nodes: readonly Node[]): object;
}

/** Validates that an argument is a view. */

export const VIEW: Validator<View> = /* @__PURE__ */ kindOf(
  'a view, such as a HashRing',
  (value) => typeof (value as View)?.locate === 'function',
);
