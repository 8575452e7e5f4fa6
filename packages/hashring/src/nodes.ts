/** The nodes of a view: validated, sorted by id, and frozen. */
import {
  checkOptions,
  type Fields,
  type RequiredValidator,
  required,
  type Validator,
  validator,
} from '@ds/internal';
import { HashringError } from './errors.ts';

/** A member of a view. */
export interface Node {
  /** Determines the node's keys, so it must be stable: use a name rather than an address. */
  readonly id: string;
  /** The node's relative share of the keys; 0 for none. @default 1 */
  readonly weight: number;
  /** The failure domain, such as a rack or data centre. @default a zone of its own */
  readonly zone?: string;
}

/** A node's id, or its id with a weight and a zone. */
export type GivenNode =
  | string
  | (Partial<Node> & {
      /** The node's stable id. */
      readonly id: string;
    });

/** Ids are hashed as UTF-8, in which all lone surrogates would collide. */
const NAME: Validator<string> = /* @__PURE__ */ validator(
  'a non-empty Unicode string',
  (value) => typeof value === 'string' && /^\P{Surrogate}+$/u.test(value),
  'string',
);
/** A weight, or a multiplier of weights. */
export const WEIGHT: Validator<number> = /* @__PURE__ */ validator(
  'a finite number of at least 0',
  (value) => Number.isFinite(value) && (value as number) >= 0,
  'number',
);
const FIELDS: Fields<GivenNode & object> = {
  id: /* @__PURE__ */ required(NAME),
  weight: WEIGHT,
  zone: NAME,
};
export const NODES: RequiredValidator<readonly GivenNode[]> = /* @__PURE__ */ required(
  /* @__PURE__ */ validator('an array of names or { id, weight, zone }', Array.isArray),
);

export function readNodes(who: string, given: readonly GivenNode[]): readonly Node[] {
  const nodes = given.map((node) => {
    // A valid name needs none of the checks of an object, which take most of the time.
    if (NAME.accepts(node)) return Object.freeze({ id: node as string, weight: 1 });
    const options = typeof node === 'string' ? { id: node } : node;
    const { weight = 1, ...others } = checkOptions(`${who}: a node`, options, FIELDS);
    return Object.freeze({ ...others, weight });
  });
  nodes.sort((a, b) => (a.id < b.id ? -1 : 1));
  const doubled = nodes.find(({ id }, i) => id === nodes[i + 1]?.id);
  if (doubled) throw new RangeError(`${who}: two nodes are '${doubled.id}'`);
  if (!nodes.some(({ weight }) => weight)) {
    throw new HashringError('HASHRING_NO_NODES', `${who}: no node has a weight`);
  }
  return Object.freeze(nodes);
}
